package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
)

// A stagedBase is a base file that a replica has built, and that its cluster has not yet agreed on.
type stagedBase struct {
	plan   compaction.Plan
	header basefile.Header
}

// BaseID identifies the stream's base file.
func (r *Replica) BaseID() compaction.BaseID { return r.s.compactor.baseID() }

func (c *compactor) baseID() compaction.BaseID {
	s := c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	return compaction.IDOf(s.drops.Base)
}

// PlanPass plans a replica's next compaction pass, over the records with seq < limit. ok is false if there is nothing
// to do. The third result reports whether the limit has excluded any segments.
func (r *Replica) PlanPass(limit uint64, now time.Time,
	onlyIfDue bool) (plan compaction.Plan, ok, limited bool, _ error) {
	s := r.s
	if !onlyIfDue {
		if err := s.awaitSealer(); err != nil {
			return plan, false, false, err
		}
	}
	// Read before planning, so that the cluster rejects the plan if another pass ends first.
	after := s.compactor.baseID()
	next, err := s.compactor.planPass(limit, now)
	if err != nil || !next.useful || onlyIfDue && !next.due {
		return plan, false, next.limited, errors.Join(err, next.blocked)
	}
	plan = compaction.Plan{After: after, Horizon: next.bounded, Expired: next.expired, Nulls: next.nulls}
	return plan, true, next.limited, nil
}

// StageBase builds the base file for a plan without committing it. If the file is already staged, it is reused.
func (r *Replica) StageBase(ctx context.Context, plan compaction.Plan) (compaction.BaseID, error) {
	s := r.s
	s.compactor.passes.Lock()
	defer s.compactor.passes.Unlock()
	return s.compactor.stageBase(ctx, plan)
}

func (c *compactor) stageBase(ctx context.Context, plan compaction.Plan) (id compaction.BaseID, _ error) {
	s := c.s
	if err := s.awaitSealer(); err != nil {
		return id, err
	}
	if now := c.baseID(); now != plan.After {
		return id, fmt.Errorf("%w: the pass follows the base at %d, and the stream has another at %d",
			ErrRange, plan.After.Horizon, now.Horizon)
	}
	if c.staged != nil && c.staged.plan != plan {
		err := s.fsys.Remove(filepath.Join(s.dir, c.staged.header.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return id, err
		}
		c.staged = nil
	}
	if c.staged == nil {
		pass := passPlan{horizon: plan.Horizon, expired: plan.Expired, nulls: plan.Nulls, exact: true}
		h, err := c.buildBase(ctx, pass)
		if err != nil {
			return id, err
		}
		if h.Horizon == plan.After.Horizon && h.Checksum == plan.After.Checksum { // never stage the live base file
			return id, fmt.Errorf("%w: the pass changes nothing", ErrRange)
		}
		c.staged = &stagedBase{plan, h}
	}
	h := c.staged.header
	return compaction.BaseID{Horizon: h.Horizon, Purge: h.Purge, Checksum: h.Checksum}, nil
}

// CommitBase completes a compaction pass that the cluster has agreed on, and builds the file first if necessary. It
// does nothing if the stream has the agreed base file or a newer one. The error is ErrCorrupt if the replica's file
// differs from the agreed file.
func (r *Replica) CommitBase(ctx context.Context, plan compaction.Plan, agreed compaction.BaseID,
	at time.Time) error {
	s := r.s
	s.compactor.passes.Lock()
	defer s.compactor.passes.Unlock()
	if !s.compactor.baseID().Before(agreed) {
		return nil
	}
	built, err := s.compactor.stageBase(ctx, plan)
	if err != nil {
		return err
	}
	header := s.compactor.staged.header
	if built != agreed {
		return &CorruptError{Path: filepath.Join(s.dir, header.Name()), Offset: -1, From: header.From,
			To: header.Horizon, Detail: "differs from the base file that a quorum built"}
	}
	s.compactor.staged = nil
	_, err = s.compactor.commitBase(header, at.UTC())
	return err
}
