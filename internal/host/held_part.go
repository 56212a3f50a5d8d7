package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"example.com/ledger/control"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A member is one partition or the plain stream of a held.
type member struct {
	d      *held
	index  int
	info   stream.Info // when it was opened
	bucket Remote
	writer atomic.Pointer[stream.Stream]

	owners Owners
	names  producerNames
	guards Guards

	// The last of each, so that the next operation in the same version allocates nothing.
	appending atomic.Pointer[heldPart]
	reading   atomic.Pointer[versionedView]

	settings atomic.Pointer[readSettings] // see sharedCurrent

	wasRead atomic.Bool                  // by a scan or query
	unread  atomic.Pointer[stream.Range] // see findUnread

	mu     sync.Mutex
	reader *stream.Reader // nil until needed
}

// A heldPart is the Part of a member.
type heldPart struct {
	*member
	version *schema.Schema

	base *stream.Stream // the open stream that dir writes; nil unless the part keeps it open
	dir  *heldWriter
}

type versionedView struct {
	base, view View
	version    *schema.Schema
}

func sameVersion(a, b *schema.Schema) bool { return a == b || a.Equal(b) }

// writing returns the part that appends in a version. The caller keeps the writer open.
func (l *member) writing(version *schema.Schema) (*heldPart, error) {
	base := l.writer.Load()
	if last := l.appending.Load(); last != nil && last.base == base && sameVersion(last.version, version) {
		return last, nil
	}
	s, err := base.WithSchema(version)
	if err != nil {
		return nil, err
	}
	w := &DirWriter{Stream: s, Layout: l.d.Layout(), Index: l.index, Owners: &l.owners}
	p := &heldPart{member: l, version: version, base: base, dir: &heldWriter{w, &l.names, &l.guards}}
	l.appending.Store(p)
	return p, nil
}

// view returns the writer if it is open, and otherwise a reader.
func (l *member) view() (View, error) {
	if w := l.writer.Load(); w != nil {
		return w, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.d.life.Err() != nil || l.reader != nil {
		return l.reader, context.Cause(l.d.life)
	}
	r, err := stream.OpenReaderWith(l.info.Dir, stream.ReadOptions{Remote: l.bucket, UpTo: stream.Confirmed})
	if err != nil {
		return nil, err
	}
	if r.Info().ID != l.info.ID {
		return nil, errors.Join(fmt.Errorf("%w: %s", stream.ErrStreamChanged, l.info.Dir), r.Close())
	}
	l.reader = r
	return r, nil
}

// current returns the stored settings, and fails if the directory now holds another stream.
func (l *member) current() (stream.Info, error) {
	info, err := stream.ReadInfo(l.info.Dir)
	if err == nil && info.ID != l.info.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, l.info.Dir)
	}
	return info, cmp.Or(context.Cause(l.d.life), err)
}

type readSettings struct {
	file os.FileInfo // from before info was read; may be nil
	info stream.Info
}

// sharedCurrent is current for a caller that changes nothing to which the result points. It reads stream.json only if
// the file has changed, which saves a tenth of a small query.
func (l *member) sharedCurrent() (stream.Info, error) {
	file, _ := os.Stat(filepath.Join(l.info.Dir, metafile.StreamFile)) // reading the file reports the error
	if last := l.settings.Load(); last != nil && Unchanged(last.file, file) {
		return last.info, context.Cause(l.d.life)
	}
	info, err := l.current()
	if err == nil {
		l.settings.Store(&readSettings{file: file, info: info})
	}
	return info, err
}

// latest is current with a fallback to the settings at Open. The next operation reports the error.
func (l *member) latest() stream.Info {
	if w := l.writer.Load(); w != nil {
		return w.Info()
	}
	if info, err := l.current(); err == nil {
		return info
	}
	return l.info
}

func (l *member) close() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reader != nil {
		err = l.reader.Close()
	}
	if l.bucket != nil {
		err = errors.Join(err, l.bucket.Close())
	}
	return err
}

// maintain calls f with this process's writer, another process's, or one that it opens for the call.
func (l *member) maintain(ctx context.Context, f func(*control.Stream) error) error {
	l.d.writing.RLock()
	if w := l.writer.Load(); w != nil {
		defer l.d.writing.RUnlock()
		return f(control.Local(For(ctx, w)))
	}
	l.d.writing.RUnlock()
	l.d.writing.Lock()
	defer l.d.writing.Unlock()
	if w := l.writer.Load(); w != nil {
		return f(control.Local(For(ctx, w)))
	}
	if _, err := l.current(); err != nil {
		return err
	}
	o := stream.OpenOptions{Tier: l.d.backend.tiering.Attend(), Carrier: l.d.backend.o.Stream.Carrier}
	if own := l.d.backend.o.Stream; own.Evidence != nil {
		o.Evidence, o.OnEvent = own.Evidence, own.OnEvent
	}
	s, err := control.Open(ctx, l.info.Dir, o)
	if err != nil {
		return err
	}
	if w := s.Here(); w != nil {
		l.d.backend.o.OnRecovery(w.Report())
	}
	return cmp.Or(f(s), s.Close())
}

func (p *heldPart) Maintain(ctx context.Context, f func(Maintainer) error) error {
	return p.maintain(ctx, func(s *control.Stream) error { return f(s) })
}

func (p *heldPart) Dir() (string, error) {
	_, err := p.current()
	if errors.Is(err, stream.ErrCorrupt) { // the operation reports that, if it matters
		err = nil
	}
	return p.info.Dir, err
}

func (p *heldPart) Name() string { return p.info.Dir }

func (p *heldPart) View(ctx context.Context) (View, error) {
	base, err := p.view()
	if err != nil {
		return nil, err
	}
	last := p.reading.Load()
	if last == nil || last.base != base || !sameVersion(last.version, p.version) {
		view, err := InVersion(base, p.version)
		if err != nil {
			return nil, err
		}
		last = &versionedView{base, view, p.version}
		p.reading.Store(last)
	}
	return For(ctx, last.view), nil
}

func (p *heldPart) Await(ctx context.Context, next stream.Seq, spin bool) error {
	v, err := p.view()
	if err != nil {
		return err
	}
	if spin {
		v = spinning(v)
	}
	for _, err := range v.Tail(ctx, next) {
		if errors.Is(err, stream.ErrPoisoned) {
			return err
		}
		break // the next view shows any other problem
	}
	return nil
}

// Complete names the process that writes the stream, and adds its counters.
func (p *heldPart) Complete(ctx context.Context, d *store.Description) {
	if p.writer.Load() != nil {
		d.Counters, d.Writer = true, os.Getpid()
	} else if stats, pid, err := control.Writer(ctx, p.info.Dir); err == nil {
		d.Counters, d.Writer, d.Stats.SinceOpen = true, pid, stats.SinceOpen
	} else {
		d.Writer, _ = disk.Holder(p.info.Dir)
	}
}

func (p *heldPart) Writer() Writer { return p.dir }

func (p *heldPart) Release() error {
	if p.base != nil {
		p.d.writing.RUnlock()
	}
	return nil
}
