package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/segment"
)

// healed are figures of a node since it was opened.
type healed struct {
	scrubbed atomic.Uint64 // bytes
	replaced atomic.Uint64 // files
}

// noticed is called for each file that somebody in this process couldn't read.
func (e *engine) noticed(path string) {
	first, ok := segment.ParseName(filepath.Base(path))
	if l := e.catalog.find(e.store.NameOf(filepath.Dir(path))); l != nil && ok {
		e.health.add(damagedFile{l.number, first}, unreadable)
	}
}

// watchSet reports the corrupt files of a stream's set to noticed, until the engine stops. A watch covers
// only the streams directly below its directory, so each set needs its own.
func (e *engine) watchSet(st *state.Stream) {
	x := st.Set()
	if x == nil || e.watched[x.Name] != nil {
		return
	}
	if e.watched == nil {
		e.watched = make(map[string]func())
	}
	ctx, cancel := context.WithCancel(e.ctx)
	e.watched[x.Name] = cancel
	context.AfterFunc(ctx, disk.WatchDamage(e.store.Dir(x.Name), e.noticed))
}

func (e *engine) unwatchSet(st *state.Stream) {
	if x := st.Set(); x != nil && e.watched[x.Name] != nil {
		e.watched[x.Name]()
		delete(e.watched, x.Name)
	}
}

// fetchFaster is how much faster damaged files are fetched than good ones are read through.
const fetchFaster = 8

// healRetry is after how long a file is asked for again that no node could send.
const healRetry = 2 * time.Second

// heal fetches damaged files, and looks for others in between.
func (e *engine) heal() {
	defer disk.WatchDamage(e.n.root, e.noticed)()
	t := time.NewTimer(e.n.o.scrubRest / 16)
	defer t.Stop()
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-e.health.wake:
			if e.healAll() {
				continue
			}
			pause(e.ctx, healRetry)
			signal(e.health.wake)
		case <-t.C:
			t.Reset(e.scrub())
		}
	}
}

// distrust writes small files again that have changed. The checks of segments expire by themselves.
func (e *engine) distrust() {
	if err := e.n.look(e.ctx, e.store.WriteLayouts); err != nil && e.ctx.Err() == nil {
		e.n.o.Logger.Warn("cannot restore partitions.json", "err", err)
	}
	if err := e.n.look(e.ctx, e.store.WriteAllKept); err != nil && e.ctx.Err() == nil {
		e.n.o.Logger.Warn("cannot restore kept.json", "err", err)
	}
	if dirs, err := e.store.RestoreMeta(); (err != nil || len(dirs) > 0) && e.ctx.Err() == nil {
		e.n.o.Logger.Warn("rewrote a corrupt stream.json or drops.json", "dirs", dirs, "err", err)
	}
}

// healAll fetches what is damaged. It returns false if something still is.
func (e *engine) healAll() bool {
	done := true
	for _, f := range e.health.all() {
		err := e.healFile(f)
		if err == nil {
			e.health.healed(f)
		} else if done = false; e.ctx.Err() == nil {
			e.n.o.Logger.Error("a file is "+condition(err)+", and cannot be replaced yet",
				"stream", f.stream, "first", f.first, "err", err)
		}
	}
	return done
}

// condition is the word for a file whose check failed.
func condition(err error) string {
	if errors.Is(err, disk.ErrCorrupt) || errors.Is(err, replica.ErrDiverged) {
		return "corrupt"
	}
	return "unreadable"
}

// healFile makes one file right, and says so to the others.
func (e *engine) healFile(f damagedFile) error {
	h, ok := e.store.Next(f.stream, f.first)
	if !ok || h.First != f.first {
		return e.health.absent(f)
	}
	sum, err := e.agreed(f)
	if err != nil {
		return err
	}
	if err = e.store.CheckFile(e.ctx, f.stream, h, sum); disk.Exhausted(err) {
		return err
	} else if err != nil {
		why := err
		if err = e.replace(f, h, sum); err != nil {
			return errors.Join(why, err)
		}
		e.n.healed.replaced.Add(1)
		e.n.o.Logger.Warn("a file was "+condition(why)+", and was replaced with another node's copy",
			"stream", f.stream, "first", f.first, "err", why)
	}
	files, _, err := e.store.Sums(f.stream, f.first, 1)
	if err == nil { // without an end: files before it may have yet to be reported
		err = e.report(f.stream, state.Report{Node: e.n.id.Node, Files: files})
	}
	return err
}

// agreed returns the checksum that a majority has of a file, 0 if it isn't known.
func (e *engine) agreed(f damagedFile) (sum uint64, err error) {
	err = e.n.look(e.ctx, func(s *state.State) error {
		sum, _ = s.Streams()[f.stream-1].Sum(f.first)
		return nil
	})
	return sum, err
}

// replace gets a file from any other node.
func (e *engine) replace(f damagedFile, h segment.Header, sum uint64) error {
	err := errors.New("no other node has it")
	for _, m := range e.n.peers() {
		from := pacedSource{source{e.n, m.ID}, e.ctx, e.n.o.ScrubRate * fetchFaster}
		err = e.store.Replace(e.ctx, from, f.stream, h, sum)
		var bad *replica.BadError
		if errors.As(err, &bad) {
			e.askRepair(bad)
		}
		if err == nil || bad != nil {
			return err
		}
		err = fmt.Errorf("from node %d: %w", m.ID, err)
	}
	return err
}

// scrub reads one sealed file through, and returns how long to wait before the next.
func (e *engine) scrub() time.Duration {
	at := &e.health.next
	for _, number := range e.catalog.numbers() {
		if number < at.stream {
			continue
		}
		if number > at.stream {
			*at = damagedFile{stream: number}
		}
		h, ok := e.store.Next(number, at.first)
		if !ok {
			continue
		}
		f := damagedFile{number, h.First}
		at.first = h.End()
		sum, err := e.agreed(f)
		if err == nil {
			err = e.store.CheckFile(e.ctx, number, h, sum)
		}
		switch {
		case err == nil || e.ctx.Err() != nil || disk.Exhausted(err):
		case errors.Is(err, replica.ErrDiverged):
			e.health.add(f, differs)
		default:
			e.health.add(f, unreadable)
		}
		size := e.store.Size(number, h)
		e.n.healed.scrubbed.Add(uint64(size))
		return time.Duration(float64(size) / float64(e.n.o.ScrubRate) * float64(time.Second))
	}
	*at = damagedFile{}
	return e.n.o.scrubRest + e.scrubBases()
}

// A pacedSource sends files at a bounded rate.
type pacedSource struct {
	source
	ctx  context.Context
	rate int64 // bytes a second
}

// File is for package replica.
func (s pacedSource) File(ctx context.Context, name, file string, w io.Writer) error {
	return s.source.File(ctx, name, file, pacedWriter{s, w})
}

type pacedWriter struct {
	s pacedSource
	w io.Writer
}

// Write waits after each piece as long as it may take.
func (p pacedWriter) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	if err == nil {
		pause(p.s.ctx, time.Duration(float64(n)/float64(p.s.rate)*float64(time.Second)))
		err = p.s.ctx.Err()
	}
	return n, err
}

// reportMost is how many files one command reports.
const reportMost = 1000

// reportFiles tells the others, through the log, the checksums of files that were sealed.
func (e *engine) reportFiles() {
	e.health.mu.Lock()
	marks := maps.Clone(e.health.marks)
	e.health.mu.Unlock()
	for number, end := range marks {
		files, to, err := e.store.Sums(number, end, reportMost)
		if len(files) > 0 {
			err = e.report(number, state.Report{Node: e.n.id.Node, Files: files, End: to})
		}
		if err != nil && e.ctx.Err() == nil && !errors.Is(err, ErrNotLeader) {
			e.n.o.Logger.Debug("files aren't reported yet", "stream", number, "err", err)
		}
	}
}

// report gets a report into the log, by the node that leads.
func (e *engine) report(number uint32, r state.Report) error {
	return e.tellLeader(question{Op: opSums, Number: number, Report: &r})
}

// tellLeader has the leader log an opSums or opBuilt of this node.
func (e *engine) tellLeader(q question) error {
	l := e.n.Leader()
	if l.Here {
		return e.n.logReport(e.ctx, e.n.id.Node, q)
	}
	if l.Node == 0 {
		return ErrNotLeader
	}
	return e.n.call(e.ctx, l.Node, q, io.Discard)
}

// logReport logs the files that the node from has, or the base file that it has built.
func (n *Node) logReport(ctx context.Context, from uint64, q question) error {
	name := fmt.Sprint("stream ", q.Number)
	switch {
	case q.Op == opSums && q.Report != nil && q.Report.Node == from:
		return n.logJSON(ctx, name, command.Command{Kind: command.Sums, Stream: q.Number}, q.Report)
	case q.Op == opBuilt && q.Built != nil && q.Built.Node == from:
		return n.logJSON(ctx, name, command.Command{Kind: command.Compacted, Stream: q.Number}, q.Built)
	}
	return errors.New("no report of that node")
}
