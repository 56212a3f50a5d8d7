package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/source"
)

// The queue and the batch that is being stored each have at most this much. A full queue makes the sessions wait.
const (
	queueItems = 8192
	queueBytes = 8 << 20
)

// notesInterval is how often the program looks for new notes, such as fills that disagree with CumQty.
const notesInterval = 10 * time.Second

// An item is a message to store, a sequence number to persist after it, or both.
type item struct {
	session *session
	number  int
	text    []byte // nil for none
	next    int    // 0 for none

	missingOn string // see source.LiveMessage
}

// A queue lies between the engine, which delivers one message at a time, and the stream. Its worker stores all that
// has arrived, and only then persists the sequence numbers. Nothing else raises a persisted number.
type queue struct {
	live    *importer.Live
	retry   time.Duration
	rejects string // the file of --rejects
	failed  context.Context
	fail    context.CancelCauseFunc

	rejected, unread atomic.Int64
	printed          map[string]bool // the lines of the notes
	wake             chan struct{}

	mu          sync.Mutex
	changed     *sync.Cond
	items       []item
	bytes       int
	added, done int64
	closed      bool
}

func newQueue(args arguments) *queue {
	q := &queue{retry: args.retry, rejects: args.rejects, wake: make(chan struct{}, 1)}
	q.failed, q.fail = context.WithCancelCause(context.Background())
	q.changed = sync.NewCond(&q.mu)
	return q
}

// check ends the program if a file of a session cannot be written.
func (q *queue) check(err error) {
	if err != nil {
		q.fail(err)
	}
}

func (q *queue) add(it item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.closed && (len(q.items) >= queueItems || q.bytes >= queueBytes) {
		q.changed.Wait()
	}
	if q.closed {
		return
	}
	q.items = append(q.items, it)
	q.bytes += len(it.text)
	q.added++
	notify(q.wake)
}

// notify wakes the reader of a channel with room for one value.
func notify(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// flush waits until all items so far are stored.
func (q *queue) flush() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for end := q.added; !q.closed && q.done < end; {
		q.changed.Wait()
	}
	if q.closed {
		return errStopped
	}
	return nil
}

func (q *queue) length() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.added - q.done
}

// take counts a batch as stored, and returns the next one.
func (q *queue) take(stored []item, closing bool) []item {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.done += int64(len(stored))
	batch := q.items
	clear(stored)
	q.items, q.bytes, q.closed = stored[:0], 0, closing
	q.changed.Broadcast()
	return batch
}

// work stores items until q.failed ends.
func (q *queue) work() {
	defer q.printNotes()
	defer q.take(nil, true)
	var batch []item
	for ticks := time.Tick(notesInterval); q.failed.Err() == nil; {
		batch = q.take(batch, false)
		if len(batch) > 0 {
			q.check(q.store(batch))
			notify(q.wake) // to count this batch
		}
		select {
		case <-q.wake:
		case <-q.failed.Done():
		case <-ticks:
			q.printNotes()
		}
	}
}

func (q *queue) store(batch []item) error {
	messages := make([]source.LiveMessage, 0, len(batch))
	places := make([]int, 0, len(batch))
	for i, it := range batch {
		if it.text != nil || it.missingOn != "" {
			messages = append(messages, source.LiveMessage{Source: it.session.name, Number: it.number, Text: it.text,
				MissingOn: it.missingOn})
			places = append(places, i)
		}
	}
	if len(messages) == 0 {
		return persist(batch)
	}
	ctx, cancel := context.WithTimeout(q.failed, q.retry)
	defer cancel()
	result, failure := q.live.Append(ctx, messages)
	if result.Rejected > 0 {
		log.Printf("rejected messages: %d; they are in %s, and not in the stream",
			q.rejected.Add(int64(result.Rejected)), q.rejects)
	}
	var unread []item
	for _, i := range result.Unread {
		unread = append(unread, batch[places[i]])
	}
	if err := q.keep(unread); err != nil {
		return err
	}
	if err := q.saveMarks(batch); err != nil {
		return err
	}
	if failure == nil {
		return persist(batch)
	}
	first := places[result.Done]
	failure = fmt.Errorf("%w; the session has not advanced past message %d", failure, batch[first].number)
	if ctx.Err() != nil { // the stream may stay unavailable until the venue's day has ended
		q.fail(failure)
		if err := q.keep(append(batch[first:], q.take(nil, true)...)); err != nil {
			log.Print(err)
		}
	}
	return errors.Join(failure, persist(batch[:first]))
}

// keep writes messages that the stream lacks to the files of their sessions.
func (q *queue) keep(items []item) error {
	texts := map[*session][]byte{}
	for _, it := range items {
		if it.text != nil {
			texts[it.session] = append(append(texts[it.session], it.text...), '\n')
			q.unread.Add(1)
		}
	}
	for s, text := range texts {
		if err := s.dir.append(unreadFile, text); err != nil {
			return err
		}
		log.Printf("%s: messages that may hold trades and are not stored: %d; they are kept in %s", s.name,
			q.unread.Load(), s.dir.path(unreadFile))
	}
	return nil
}

// persist writes the last sequence number of each session.
func persist(items []item) error {
	var done []*session
	for _, it := range slices.Backward(items) {
		if it.next == 0 || slices.Contains(done, it.session) {
			continue
		}
		done = append(done, it.session)
		if err := it.session.store.persist(it.next); err != nil {
			return err
		}
	}
	return nil
}

// printNotes prints the notes that have changed.
func (q *queue) printNotes() {
	printed := map[string]bool{}
	for _, note := range q.live.Notes() {
		printed[note] = true
		if !q.printed[note] {
			log.Print(note)
		}
	}
	q.printed = printed
}
