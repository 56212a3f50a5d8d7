package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// This file keeps a node's evidence files equal to what the state describes. Missing or corrupt files do not stop
// the node: it keeps applying the log and fetches them in the background.

// putFrame applies command.Evidence.
func (a *applier) putFrame(st *state.Stream, body []byte) error {
	e := a.e
	f, err := state.DecodeFrame(body)
	if err == nil {
		err = e.store.PutFrame(st, f)
	}
	if err != nil && !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, fs.ErrNotExist) {
		return err // the disk has failed or is full, and the log may have the only copy of the frame
	}
	if held, fetching := a.held[st.Number]; fetching {
		f.Payload = slices.Clone(f.Payload)
		a.held[st.Number] = append(held, f)
	}
	e.store.ShowSettings(st)
	if f.Offset > 0 {
		e.catalog.add(st)
	} else {
		e.catalog.add(st.Group()...)
		signal(e.keepers.enabled)
	}
	e.keepers.with(func(k *keeper) {
		if err != nil || f.Offset == 0 {
			k.setDamage(err)
			k.checkIn(0)
		}
		signal(k.wake)
	}, st)
	return nil
}

func (k *keeper) setDamage(err error) {
	if errors.Is(err, stream.ErrCorrupt) {
		err = fmt.Errorf("%w: %w", evidence.ErrTampered, err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.damage = err
}

func (k *keeper) damaged() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.damage
}

// checkIn makes a check of the files due after d at the latest.
func (k *keeper) checkIn(d time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if at := time.Now().Add(d); at.Before(k.checkAt) {
		k.checkAt = at
	}
}

// retire discards the Logs, which may have read files that were wrong.
func (k *keeper) retire() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.log = nil; k.signing != nil {
		k.signing.stop()
	}
	signal(k.wake)
}

// evidenceScrubShare is the part of Options.ScrubRate, as a divisor, at which a stream's evidence is read again.
const evidenceScrubShare = 16

// checkFiles compares the files with the state if that is due, and fetches the generations that differ.
// A failure of that is kept for damaged; the error is ctx's. The caller holds turn.
func (k *keeper) checkFiles(ctx context.Context) error {
	logs, o := k.committed().Logs, k.owner.o
	var length int64
	for _, log := range logs {
		length += log.Length
	}
	rest := max(o.trust, time.Duration(length*evidenceScrubShare/o.ScrubRate)*time.Second)
	k.mu.Lock()
	due := !time.Now().Before(k.checkAt)
	if due {
		k.checkAt = time.Now().Add(rest)
	}
	k.mu.Unlock()
	for i := 0; due && i < len(logs); i++ {
		err := k.checkLog(ctx, logs[i])
		if ctx.Err() != nil {
			k.checkIn(0)
			return ctx.Err()
		}
		if logs[i].Generation != k.committed().Newest().Generation {
			if err != nil {
				o.Logger.Warn("an earlier generation of the evidence is "+condition(err), "stream", k.name, "err", err)
			}
		} else if k.setDamage(err); err != nil {
			k.checkIn(healRetry)
		}
	}
	return nil
}

func (k *keeper) checkLog(ctx context.Context, log state.EvidenceLog) error {
	why := k.e.store.CheckEvidence(k.name, log)
	if disk.FromSystem(why) { // only a sector that stays unreadable is a reason to replace the files
		why = k.e.store.CheckEvidence(k.name, log)
	}
	if why == nil || disk.Exhausted(why) {
		return why
	}
	t := k.owner
	err := errors.New("there is no other node")
	for _, m := range t.node.peers() {
		if err = k.fetchLog(ctx, m.ID, log.Generation); err == nil {
			k.retire()
			t.replaced.Add(1)
			t.o.Logger.Warn("the evidence was replaced with another node's", "stream", k.name, "from", m.ID, "err", why)
			return nil
		}
	}
	return fmt.Errorf("%w; it cannot be fetched: %v", why, err)
}

// fetchLog replaces a generation with another node's. Meanwhile the applier keeps the new frames.
func (k *keeper) fetchLog(ctx context.Context, from uint64, generation int) error {
	e, a := k.e, &k.e.applier
	var want state.EvidenceLog
	err := k.look(ctx, func(st *state.Stream) error {
		logs := st.Evidence.Logs
		want = logs[slices.IndexFunc(logs, func(l state.EvidenceLog) bool { return l.Generation == generation })]
		if a.held == nil {
			a.held = make(map[uint32][]state.Frame)
		}
		a.held[k.number] = nil
		return nil
	})
	if err != nil {
		return err
	}
	content, err := e.store.DownloadEvidence(ctx, source{k.owner.node, from}, k.name, want)
	return e.look(e.ctx, func(s *state.State) error {
		st, held := s.Streams()[k.number-1], a.held[k.number]
		if delete(a.held, k.number); err != nil || st.Removed {
			return err
		}
		err := e.store.EvidenceLog(k.name, generation).Restore(content)
		for _, f := range held {
			if err == nil && f.Generation == generation {
				err = e.store.PutFrame(st, f)
			}
		}
		return err
	})
}

// trimFiles removes frames that were never committed. The node must have applied all entries that it had
// applied before its last restart.
func (k *keeper) trimFiles(st *state.Stream) error {
	extra, err := k.e.store.ExtraEvidence(st)
	for _, log := range extra {
		k.owner.o.Logger.Error("evidence that the cluster has not committed is removed", "stream", k.name,
			"generation", log.Generation, "from", log.Length)
		if err := k.e.store.EvidenceLog(k.name, log.Generation).Truncate(log.Length); err != nil {
			return err
		}
		k.retire()
	}
	return err
}

// requireEvidenceFiles returns nil if the leader's files of a stream hold exactly the committed evidence, if any.
func (ks *keepers) requireEvidenceFiles(ctx context.Context, l *listed) error {
	if now := ks.e.catalog.find(l.name); now == nil || !now.evidence.Enabled {
		return nil
	}
	k, err := ks.keeperOf(l)
	if err == nil {
		_, err = k.signer(ctx)
	}
	if err != nil {
		return err
	}
	return k.damaged()
}
