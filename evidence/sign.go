package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// Enable starts tamper evidence for an open stream, and signs and anchors the records that it has.
// It cannot be undone. Calling it again changes nothing. To keep signing, open the stream with Serve.
func Enable(ctx context.Context, s *stream.Stream, o Options) (Checkpoint, error) {
	l, err := Open(s, o)
	if err == nil {
		err = l.Start(ctx, Start{})
	}
	if err == nil {
		_, err = s.Alter(stream.Change{Evidence: true})
	}
	if err != nil {
		return Checkpoint{}, err
	}
	return l.Checkpoint(ctx)
}

// Start describes the beginning of a generation in its first audit entry.
type Start struct {
	Name      string // of the stream; the default is that of its directory
	Principal string // the default is Options.Principal
	Reason    string
	Previous  Checkpoint // of the stream from which this one was migrated, if any
}

// Start creates the evidence log unless it exists. It is the first step of Enable, for callers that alter
// the stream by other means; stream.Change.Evidence must follow.
func (l *Log) Start(ctx context.Context, s Start) error {
	if err := l.src.Info().CheckEvidence(); err != nil {
		return l.named(err)
	}
	if len(l.o.Keys) > 0 { // an anchor that fails leaves nothing behind
		if _, err := l.anchored(ctx); err != nil {
			return l.named(err)
		}
	}
	return l.named(l.locked(ctx, func() error {
		err := l.refreshLocked(ctx)
		if err == nil {
			return l.newDraft(ctx, l.t, nil).addKeys()
		}
		if !errors.Is(err, ErrDisabled) {
			return err
		}
		if newest, err := l.anchored(ctx); err != nil {
			return err
		} else if !newest.IsZero() {
			return tampered("an anchor has a checkpoint of this stream, which has no evidence; start a new generation")
		}
		return l.begin(ctx, 1, s)
	}))
}

// NewGeneration abandons the current trees and starts new ones over the records that the stream has now.
// It is the way to resume signing after a restore that lost signed records, or after the loss of the key.
// The first audit entry gives the reason and cites the last anchored checkpoint, or else the last one.
// The earlier generations' files stay, and Verify still accepts their checkpoints where they hold.
func (l *Log) NewGeneration(ctx context.Context, s Start) (Checkpoint, error) {
	if s.Reason == "" {
		return Checkpoint{}, fmt.Errorf("%w: a new generation needs a reason", stream.ErrOption)
	}
	err := l.locked(ctx, func() error {
		log, err := evidencelog.Newest(l.host.FS, l.dir)
		if err == nil {
			s.Previous, err = l.anchored(ctx)
		}
		if err != nil {
			return err
		}
		if !l.src.Info().Evidence && s.Previous.IsZero() {
			return ErrDisabled
		}
		if l.refresh(ctx) == nil {
			if key := l.o.Keys[0]; slices.Contains(l.t.audit.retired, key.Public) {
				return fmt.Errorf("%w: the key %q was retired", ErrKey, key.Signer.Name())
			}
			for _, a := range l.o.Anchors {
				l.warnIfBehind(a, s.Previous)
			}
			s.Previous = cmp.Or(s.Previous, l.t.last)
		}
		if l.host.Generation != nil {
			log.Generation = l.host.Generation()
		}
		return l.begin(ctx, max(log.Generation, s.Previous.Generation, 1)+1, s)
	})
	if err != nil {
		return Checkpoint{}, l.named(err)
	}
	if !l.src.Info().Evidence { // a copy from before it was enabled: Enable completes this
		return l.Latest(ctx)
	}
	return l.Checkpoint(ctx)
}

// begin writes the first frame of a generation.
func (l *Log) begin(ctx context.Context, generation int, s Start) error {
	if generation > evidencelog.GenerationMax {
		return fmt.Errorf("%w: a stream has at most %d generations", stream.ErrOption, evidencelog.GenerationMax)
	}
	if err := checkTexts(s.Name, s.Principal, s.Reason); err != nil {
		return err
	}
	durable := l.src.Cursors().Durable
	snap, err := l.snapshot(ctx)
	if err != nil {
		return err
	}
	defer snap.Close()
	if dir, err := filepath.Abs(l.dir); s.Name == "" && err == nil {
		s.Name = filepath.Base(dir)
		if p, _ := l.readPartition(); p != nil {
			s.Name = filepath.Base(filepath.Dir(dir))
		}
	}
	d := l.newDraft(ctx, newTree(evidencelog.Log{FS: l.host.FS, Dir: l.dir, Generation: generation}, l.id), snap)
	keys, _ := d.wantedKeys()
	d.signers = l.o.Keys[:1]
	d.add(Entry{Kind: KindStart, Origin: Checkpoint{Stream: l.id, Generation: generation}.Origin(), Name: s.Name,
		Principal: l.principal(s.Principal), Reason: s.Reason, First: uint64(min(snap.Oldest(), durable)),
		Previous: s.Previous, Settings: settingsOf(l.src.Info()), AddKeys: keys})
	return d.commit()
}

// Checkpoint signs all durable records and all that the audit log should have, and gives the checkpoint to the
// anchors. If the source is a *stream.Stream, it syncs it first. If nothing is new, it signs nothing and returns
// the last checkpoint. With ErrAnchor the checkpoint is valid unless it is zero, but not anchored.
func (l *Log) Checkpoint(ctx context.Context) (Checkpoint, error) {
	if s, ok := l.src.(*stream.Stream); ok {
		if err := s.Sync(); err != nil {
			return Checkpoint{}, l.named(err)
		}
	}
	c, err := l.sign(ctx, nil)
	if err != nil {
		return Checkpoint{}, err
	}
	return c, l.publish(ctx, c)
}

// Latest returns the newest checkpoint. It needs no key.
func (l *Log) Latest(ctx context.Context) (c Checkpoint, err error) {
	err = l.reading(ctx, func(t *tree) error {
		c = t.last
		return nil
	})
	return c, err
}

// sign extends the trees to the durable records. finish, unless it is nil, adds to the last frame.
func (l *Log) sign(ctx context.Context, finish func(*draft) error) (c Checkpoint, err error) {
	end := uint64(l.src.Cursors().Durable)
	if !l.src.Info().Evidence {
		if snap, err := l.src.Snapshot(); err == nil { // a Reader learns of new settings here
			_ = snap.Close()
		}
		if !l.src.Info().Evidence {
			return c, l.named(ErrDisabled)
		}
	}
	for done := false; !done && err == nil; {
		err = l.locked(ctx, func() (err error) {
			if err := l.refreshLocked(ctx); err != nil {
				return err
			}
			if done, err = l.signFrame(ctx, end, finish); err == nil {
				c = l.t.last
			}
			return err
		})
	}
	return c, l.named(err)
}

// signFrame appends one frame, and reports whether it reaches end.
func (l *Log) signFrame(ctx context.Context, end uint64, finish func(*draft) error) (done bool, err error) {
	snap, err := l.snapshot(ctx)
	if err != nil {
		return false, err
	}
	defer snap.Close()
	d := l.newDraft(ctx, l.t, snap)
	if err := d.addKeys(); err != nil {
		return false, err
	}
	if err := l.confirm(ctx, snap); err != nil {
		return false, err
	}
	if err := d.addFacts(); err != nil {
		return false, err
	}
	if !d.full() { // no record is signed before the strings that it uses
		if done, err = d.addRecords(end); err != nil {
			return false, err
		}
	}
	if len(d.frame.entries) > 0 { // the files that they describe may have just been renamed into place
		if err := l.host.FS.SyncDir(l.dir); err != nil {
			return false, err
		}
	}
	if d.addOutcomes(); done && finish != nil {
		if err := finish(d); err != nil {
			return false, err
		}
	}
	if err := ctx.Err(); err != nil { // the draft may lack what the bucket would have said
		return false, err
	}
	if err := d.commit(); err != nil {
		return false, err
	}
	if done && finish == nil { // an intent may be about to free a full disk
		_ = l.saveSummary() // without it, the next process reads more of the log
	}
	return done, evidencelog.UnmarkCopy(l.host.FS, l.dir)
}
