package evidence

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// IntervalDefault is the default of Options.Interval, and IntervalMin its minimum.
const (
	IntervalDefault = time.Minute
	IntervalMin     = 10 * time.Millisecond
)

// Options are settings of a process. They are never stored with a stream. Reading and verifying need none.
type Options struct {
	// Keys[0] signs. Further keys are its predecessors: if the audit log still authorizes one of them, the next
	// checkpoint rotates to Keys[0] and retires them.
	Keys []Key
	// Anchors get the checkpoints. Before the first signature, the stream is compared with what they have.
	Anchors []Anchor
	// Interval is how often Serve signs and anchors a checkpoint if anything is new. 0 means IntervalDefault.
	Interval time.Duration
	// Principal is recorded with actions that name none. The default is the process's user and host.
	Principal string
	// Now is the clock for audit entries; nil means time.Now.
	Now func() time.Time
	// OnWarning is told of an anchor that lacks checkpoints that it was given, as when its share is not mounted.
	// Signing continues. It must not use the Log. With nil, the warning goes to the default logger of package slog.
	OnWarning func(error)
}

// Validate checks the keys and the interval.
func (o Options) Validate() error {
	if o.Interval != 0 && o.Interval < IntervalMin {
		return fmt.Errorf("%w: the checkpoint interval %v is below %v", stream.ErrOption, o.Interval, IntervalMin)
	}
	for _, k := range o.Keys {
		if err := k.validate(); err != nil {
			return err
		}
	}
	return nil
}

func processPrincipal() string {
	name := fmt.Sprint("uid ", os.Getuid())
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname()
	return name + "@" + host
}

// A Source is a *stream.Stream or a *stream.Reader. To read tiered records it needs their bucket.
type Source interface {
	Info() stream.Info
	Cursors() stream.Cursors
	Snapshot() (*stream.Snapshot, error)
}

// A Log is the evidence of one stream. It is safe for concurrent use, holds no resources between calls, and
// does not need the stream's lock: several processes may use one stream's evidence at the same time.
type Log struct {
	src  Source
	o    Options
	host Host
	dir  string
	id   [16]byte

	figures   atomic.Pointer[stream.EvidenceStats]
	published atomic.Pointer[Checkpoint] // this Log has given it to all anchors
	warning   atomic.Pointer[string]     // the last one about an anchor

	wanted     chan struct{} // those who wait for the turn send on it
	turn       chan struct{} // holds one value while the fields below are in use
	t          *tree
	confirmed  bool       // t was compared with the records and the anchors
	dictionary disk.Entry // the file, when t had all its strings
	backlog    stringBacklog
	held       map[string]heldCode // by field
	outcomes   map[int64]EntryKind // of intents, to be logged; "" if the stream's state must tell
}

// Open returns the evidence of a stream. It reads nothing yet.
func Open(src Source, o Options) (*Log, error) { return open(src, o, Host{}) }

func open(src Source, o Options, host Host) (*Log, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	if s, ok := src.(*stream.Stream); ok && host.FS == nil {
		host.FS = stream.Internal(access.Key{}).FS(s)
	} else if host.FS == nil {
		host.FS = disk.OS()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Principal == "" && len(o.Keys) > 0 {
		o.Principal = processPrincipal()
	}
	info := src.Info()
	return &Log{src: src, o: o, host: host, dir: info.Dir, id: info.ID,
		turn: make(chan struct{}, 1), wanted: make(chan struct{})}, nil
}

// named adds the place to an error.
func (l *Log) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", l.dir, err)
}

// exclusively runs f while no other call uses the Log.
func (l *Log) exclusively(ctx context.Context, f func() error) error {
	if err := l.takeTurn(ctx); err != nil {
		return err
	}
	defer func() { <-l.turn }()
	return f()
}

// reading runs f with the up-to-date tree.
func (l *Log) reading(ctx context.Context, f func(*tree) error) error {
	return l.named(l.exclusively(ctx, func() error {
		if err := l.refresh(ctx); err != nil {
			return err
		}
		return f(l.t)
	}))
}

// locked runs f while no other call, in any process, can append to the log.
func (l *Log) locked(ctx context.Context, f func() error) error {
	return l.exclusively(ctx, func() error {
		if l.host.MaySign != nil {
			if err := l.host.MaySign(); err != nil {
				return err
			}
		}
		if len(l.o.Keys) == 0 {
			return fmt.Errorf("%w: none was given", ErrKey)
		}
		if l.host.Commit != nil {
			return f()
		}
		if l.src.Info().Durability == stream.Replicated {
			return fmt.Errorf("%w: only the leader signs its evidence", stream.ErrReplicated)
		}
		lock, err := evidencelog.Lock(l.host.FS, l.dir)
		if err != nil {
			return err
		}
		return errors.Join(f(), lock.Close())
	})
}

// newest returns the current generation's log.
func (l *Log) newest() (evidencelog.Log, error) {
	log, err := evidencelog.Newest(l.host.FS, l.dir)
	switch {
	case err != nil || log.Generation > 0:
		return log, err
	case l.src.Info().Evidence:
		return log, tampered("the evidence log is missing; restore it, or start a new generation")
	}
	return log, ErrDisabled
}

// refresh brings l.t up to date.
func (l *Log) refresh(ctx context.Context) error {
	log, err := l.newest()
	if err != nil {
		return err
	}
	if l.t == nil || l.t.log.Generation != log.Generation {
		l.t, l.confirmed, l.dictionary, l.outcomes = l.resume(ctx, log), false, disk.Entry{}, nil
		l.backlog, l.held = stringBacklog{}, map[string]heldCode{}
	}
	if err := l.t.catchUp(ctx); err != nil {
		l.t = nil
		return err
	}
	l.figures.Store(new(l.t.figures()))
	return nil
}

// refreshLocked is refresh for a caller that will append.
func (l *Log) refreshLocked(ctx context.Context) error {
	if err := l.refresh(ctx); err != nil || l.host.Commit != nil {
		return err
	}
	if _, err := l.t.log.ReadAt(make([]byte, 1), l.t.end-1); errors.Is(err, io.EOF) {
		return tampered("%s was truncated", l.t.log.Path(l.t.end-1))
	}
	if completed, err := l.t.log.Recover(l.t.end); err != nil || !completed {
		return err
	}
	return l.refresh(ctx)
}

// commit appends a frame to a log that ends at an offset, and reads it back.
func (l *Log) commit(ctx context.Context, log evidencelog.Log, end int64, f frame) (err error) {
	f.at = l.o.Now()
	if l.host.Commit != nil {
		err = l.host.Commit(ctx, log.Generation, end, f.encode())
	} else {
		err = log.Append(end, f.encode())
	}
	if err != nil {
		return err
	}
	return l.refresh(context.WithoutCancel(ctx))
}

// Entries returns at most limit entries of the current generation's audit log, from an index on.
func (l *Log) Entries(ctx context.Context, from int64, limit int) (entries []Entry, err error) {
	err = l.reading(ctx, func(t *tree) error {
		rest := t.audit.entries[min(max(from, 0), t.audit.size()):]
		entries = make([]Entry, max(0, min(limit, len(rest))))
		for i := range entries {
			if err := json.Unmarshal(rest[i], &entries[i]); err != nil {
				return err
			}
		}
		return nil
	})
	return entries, err
}

// A Status says how much of a stream its evidence covers.
type Status struct {
	Checkpoint Checkpoint `json:"checkpoint"` // the newest one
	Keys       PublicKeys `json:"keys"`       // that may sign, according to the audit log

	FirstSeq    uint64 `json:"first_seq,string"`    // the generation starts here
	SignedSeq   uint64 `json:"signed_seq,string"`   // the records below are signed
	AnchoredSeq uint64 `json:"anchored_seq,string"` // the records below are anchored
	EndSeq      uint64 `json:"end_seq,string"`      // of the stream; below SignedSeq after a rollback

	SignedAt   time.Time `json:"signed_at"`
	AnchoredAt time.Time `json:"anchored_at,omitzero"`

	Copy bool `json:"copy,omitempty"` // a backup or a restored stream that has not been signed since
}

// Unsigned returns how many records no checkpoint covers.
func (s Status) Unsigned() uint64 { return s.EndSeq - min(s.EndSeq, s.SignedSeq) }

// Unanchored returns how many records no anchored checkpoint covers.
func (s Status) Unanchored() uint64 { return s.EndSeq - min(s.EndSeq, s.AnchoredSeq) }

// Status reads the evidence log but no records, and asks no anchor.
func (l *Log) Status(ctx context.Context) (s Status, err error) {
	err = l.reading(ctx, func(t *tree) error {
		snap, err := l.src.Snapshot()
		if err != nil {
			return err
		}
		defer snap.Close()
		if !l.src.Info().Evidence {
			return ErrDisabled
		}
		f := t.figures()
		s = Status{Checkpoint: t.last, Keys: t.audit.keys.changed(Entry{}), FirstSeq: t.seq(0), EndSeq: uint64(snap.End()),
			SignedSeq: uint64(f.SignedSeq), SignedAt: f.SignedAt, AnchoredSeq: uint64(f.AnchoredSeq), AnchoredAt: f.AnchoredAt}
		_, s.Copy, err = evidencelog.CopyEnd(l.host.FS, l.dir)
		return err
	})
	return s, err
}

func (t *tree) figures() stream.EvidenceStats {
	return stream.EvidenceStats{SignedSeq: stream.Seq(t.seq(t.size())), SignedAt: t.signedAt,
		AnchoredSeq: stream.Seq(t.seq(t.anchored.Size)), AnchoredAt: t.anchoredAt}
}
