package main

import (
	"errors"
	"fmt"
	"log"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
	"github.com/quickfixgo/quickfix/store/file"

	"example.com/ledger/importer/internal/fix"
)

// A session follows the incoming messages of one FIX session. Every message below its persisted number is stored, kept
// in a file, known to hold no trade, or in a range of missingFile. The number changes in three places: count, skipTo
// and restart.
type session struct {
	id       quickfix.SessionID
	name     string
	settings *quickfix.SessionSettings
	options  sessionOptions
	queue    *queue
	dir      sessionDir
	marks    markKeeper // only the queue uses it
	store    *guardedStore
	answered chan struct{} // wakes watch

	// These can be read without mu, whose holder may be waiting for the queue.
	next        atomic.Int64 // the number that the engine expects
	seen        atomic.Int64 // state.Seen
	lastMessage atomic.Int64 // Unix nanoseconds
	gapFilled   atomic.Int64 // messages
	loggedOn    atomic.Bool
	offSchedule atomic.Bool
	link        atomic.Pointer[link]

	mu           sync.Mutex
	state, saved state
	accepted     item // the message that the engine is about to count
	isGapFill    bool // of that message
	continued    bool // the last Logon continued earlier numbers
	awaitsLogout bool // the last connection has had a Logon and no Logout
	sentLogout   bool // on that connection
	gap          gap
}

func openSession(id quickfix.SessionID, all *settings, q *queue) (_ *session, err error) {
	s := &session{id: id, name: id.String(), settings: all.SessionSettings()[id], queue: q,
		answered: make(chan struct{}, 1)}
	s.lastMessage.Store(time.Now().UnixNano())
	if s.options, err = readOptions(s.settings, all); err != nil {
		return nil, err
	}
	prefix := filepath.Join(valueOf(s.settings, config.FileStorePath), filePrefix(id))
	if s.dir, err = openSessionDir(prefix + ".ledger"); err != nil {
		return nil, err
	}
	if s.saved, err = s.dir.load(); err != nil {
		return nil, err
	}
	s.state, s.marks.dir = s.saved, s.dir
	s.seen.Store(int64(s.state.Seen))
	if err := makePrivate(prefix + ".body"); err != nil {
		return nil, err
	}
	files, err := file.NewStoreFactory(all.Settings).Create(id)
	if err != nil {
		return nil, err
	}
	s.store = &guardedStore{MessageStore: files, session: s}
	s.store.readNumber()
	s.gap.progressed = time.Now()
	s.abandonRest()
	return s, s.printMissing()
}

// close takes note of the messages that a failure has left in the queue. The lock ends with the process, because the
// engine may still be running.
func (s *session) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.store.persisted.Load() < s.next.Load() {
		s.see(s.expected() - 1)
	}
	return errors.Join(s.save(), s.printMissing())
}

func (s *session) expected() int { return int(s.next.Load()) }

func (s *session) logf(format string, args ...any) {
	log.Print(s.name, ": ", fmt.Sprintf(format, args...))
}

// save makes the state durable. A failure also ends the program.
func (s *session) save() error {
	if s.state == s.saved {
		return nil
	}
	err := s.dir.save(s.state)
	if err == nil {
		s.saved = s.state
	}
	s.queue.check(err)
	return err
}

// arrive sees each message before the engine, which passes on only those that are in sequence.
func (s *session) arrive(text []byte) {
	if l := s.link.Load(); l != nil && s.loggedOn.Load() { // afterwards, drain takes the rest
		l.consume(text)
	}
	h := headerOf(text)
	s.printReason(h, text)
	// Anyone can connect to an acceptor, but the Logout that refuses an initiator is the venue's.
	isRefusal := h.kind == typeLogout && !s.options.accepts && s.expected() > 1
	if !s.loggedOn.Load() && !isRefusal || h.kind == typeLogon || h.number <= 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.lastMessage.Store(now.UnixNano())
	if h.kind == typeReject || h.kind == typeBusinessReject {
		s.gap.refused = true
	}
	switch {
	case h.number == s.expected():
		s.gap.active = now
	case h.kind == typeSequenceReset && string(valueIn(text, "123")) != "Y": // it may have any number
	case s.state.BeforeReset > 0: // the venue has yet to follow the reset
		s.storeUncounted(h, text)
	case h.number > s.expected():
		s.hold(h, text)
	case string(valueIn(text, "43")) == "Y":
		s.gap.active = now
	default:
		s.state.Restarted = true
		_ = s.save()
		s.storeUncounted(h, text)
	}
}

// storeUncounted stores a message out of sequence. If it comes again, the stream recognizes it.
func (s *session) storeUncounted(h header, text []byte) {
	if !fix.Tradeless(h.kind) {
		s.queue.add(item{session: s, number: h.number, text: text})
	}
}

func (s *session) printReason(h header, text []byte) {
	action := "rejects a message"
	if h.kind == typeLogout {
		action = "logs out"
	} else if h.kind != typeReject && h.kind != typeBusinessReject {
		return
	}
	reason := string(valueIn(text, "58"))
	if secret := valueOf(s.settings, password); secret != "" {
		reason = strings.ReplaceAll(reason, secret, "***")
	}
	if status := valueIn(text, "1409"); status != nil {
		reason += fmt.Sprintf(" (SessionStatus %s)", status)
	}
	if reason != "" {
		s.logf("the venue %s: %.500q", action, reason)
	}
}

// accept lets the engine count a message. text is nil if it holds no trade.
func (s *session) accept(number int, text []byte, isGapFill bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.accepted, s.isGapFill = item{session: s, number: number, text: text, next: number + 1}, isGapFill
}

// count advances past the accepted message. The engine also counts what it rejects, even a stranger's Logon or a
// message with another number, which would skip one that has not arrived.
func (s *session) count() error {
	if s.queue.failed.Err() != nil {
		return errStopped
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accepted.number == s.expected() {
		s.gap.forget(s.accepted.number)
		s.advance(s.accepted)
	}
	return nil
}

func (s *session) advance(it item) {
	wasOpen := s.hasGap()
	s.queue.add(it)
	s.next.Store(int64(it.next))
	s.accepted = item{}
	if !wasOpen {
		return
	}
	s.gap.progressed = time.Now()
	s.gap.active = s.gap.progressed
	if s.gap.to > 0 && it.next > s.gap.to {
		notify(s.answered)
	}
	if !s.hasGap() {
		s.logf("the gap is closed")
		s.gap = gap{}
	}
}

// skipTo follows a SequenceReset. Only a gap fill says that the skipped messages hold no trade.
func (s *session) skipTo(next int) error {
	if s.queue.failed.Err() != nil {
		return errStopped
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isGapFill {
		s.gapFilled.Add(int64(next - s.expected()))
	} else if err := s.recordMissing(s.expected(), next-1, "the venue skipped them with a SequenceReset"); err != nil {
		return err
	}
	s.release(next)
	s.advance(item{session: s, next: next})
	return nil
}

func (s *session) disconnect() {
	if l := s.link.Load(); l != nil {
		l.interrupt()
	}
}

// begin follows a valid Logon.
func (s *session) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.loggedOn.Swap(true) {
		s.abandonRest()
	}
	s.lastMessage.Store(time.Now().UnixNano())
	s.continued, s.awaitsLogout, s.sentLogout, s.state.BeforeReset = s.expected() > 1, true, false, 0
	s.gap.stashed, s.gap.active, s.gap.from = 0, time.Now(), s.expected()
	s.state.Ended = false
	if s.accepted.number > s.expected() {
		s.hold(header{typeLogon, s.accepted.number}, nil)
	}
	_ = s.save()
}

// end follows the venue's Logout. The caller holds mu.
func (s *session) end() {
	s.awaitsLogout = false
	if s.queue.flush() == nil {
		s.state.Ended = s.state.Ended || !s.sentLogout || s.offSchedule.Load()
		s.state.BeforeReset = 0
		_ = s.save()
	}
}

// awaitDrain waits until the last connection is closed, and its messages are in the queue.
func (s *session) awaitDrain() {
	if l := s.link.Load(); l != nil {
		<-l.drained
	}
}

// finish puts all that a stopped session has received into the queue.
func (s *session) finish() {
	s.awaitDrain()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.release(s.state.Seen + 1)
}
