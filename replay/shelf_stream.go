package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	// stateMax is the size of the largest state in a stream, in bytes.
	stateMax = 1 << 30
	// snapshotCapacity makes segments of about a MiB, so that old snapshots of a small state go soon.
	snapshotCapacity = 8192
	// Retention drops only a stream's beginning. So a snapshot that is kept is copied to the end once it holds
	// back this many times its own size.
	wasteMax = 8
)

// EnsureSnapshots opens a stream for Options.Snapshots, and creates it first if it does not exist. Run removes its old
// snapshots, so it needs no retention policy. No policy drops those that Run keeps.
func EnsureSnapshots(ctx context.Context, db *store.Store, name string) (*store.Stream, error) {
	type record struct {
		TS                                                              int64
		SnapshotRecord                                                  uint64
		W0, W1, W2, W3, W4, W5, W6, W7, W8, W9, W10, W11, W12, W13, W14 uint64
	}
	config := store.Config{Schema: snapshotlog.Schema(), Capacity: snapshotCapacity}
	records, err := store.Ensure[record](ctx, db, name, config)
	return records.Stream(), err
}

// A streamShelf has snapshots in the format of package snapshotlog. It appends as the output does: each batch at
// an expected sequence number, so that the chunks of two instances cannot mix.
type streamShelf struct {
	*output
	turn    *turn  // nil without Options.Standby
	trimmed uint64 // retention was asked to drop the records below
}

func (s *streamShelf) entry(c snapshotlog.Commit) *entry {
	return &entry{shelf: s, id: strconv.FormatUint(c.ID(), 10), name: fmt.Sprintf("%s at record %d", s.Name(), c.End()),
		next: stream.Seq(c.Next), commit: c}
}

func (s *streamShelf) list(ctx context.Context, all bool) ([]*entry, error) {
	r := store.ScanRequest{Where: fmt.Sprintf("%s != %d", snapshotlog.KindField, snapshotlog.KindChunk)}
	if !all {
		where := fmt.Sprintf("%s == %d", snapshotlog.KindField, snapshotlog.KindCommit)
		newest, _, err := s.records(ctx, store.ScanRequest{Where: where, Reverse: true, Limit: 1})
		if err != nil || len(newest) == 0 {
			return nil, err
		}
		r.From = new(stream.Seq(newest[0].KeepFrom))
	}
	commits, discarded, err := s.records(ctx, r)
	byID := map[uint64]*entry{}
	for _, c := range commits { // a copy takes the place of its original
		byID[c.ID()] = s.entry(c)
		byID[c.ID()].discarded = discarded[c.ID()]
	}
	byOrder := func(a, b *entry) int { return cmp.Compare(a.commit.ID(), b.commit.ID()) }
	return slices.SortedFunc(maps.Values(byID), byOrder), err
}

// records returns the commits that a scan finds, and the IDs that it finds discarded.
func (s *streamShelf) records(ctx context.Context,
	r store.ScanRequest) (commits []snapshotlog.Commit, discarded map[uint64]bool, _ error) {
	discarded = map[uint64]bool{}
	for records, err := range s.Scan(ctx, r) {
		var rows []byte
		if err == nil {
			rows, err = records.AppendRows(nil)
		}
		if err != nil && !isLoss(err) {
			return nil, nil, err
		}
		for record := range slices.Chunk(rows, snapshotlog.Width) {
			switch snapshotlog.Kind(record) {
			case snapshotlog.KindDiscard:
				discarded[snapshotlog.DecodeDiscard(record)] = true
			case snapshotlog.KindCommit:
				if c, ok := snapshotlog.DecodeCommit(record); ok {
					commits = append(commits, c)
				}
			}
		}
	}
	return commits, discarded, nil
}

// isLoss reports whether some records cannot be read for good, which leaves the other snapshots usable.
func isLoss(err error) bool {
	return errors.Is(err, stream.ErrDropped) || errors.Is(err, stream.ErrCorrupt)
}

func (s *streamShelf) read(ctx context.Context, e *entry) ([]byte, error) {
	from, to := stream.Seq(e.commit.First), stream.Seq(e.commit.End())
	if _, err := s.position(ctx, to); err != nil { // waits for a node that is behind
		return nil, err
	}
	data := make([]byte, 0, e.commit.Size+snapshotlog.ChunkSize)
	var rows []byte
	for records, err := range s.Scan(ctx, store.ScanRequest{From: &from, To: &to}) {
		if err == nil {
			rows, err = records.AppendRows(rows[:0])
		}
		if isLoss(err) {
			return nil, fmt.Errorf("%w: %w", errCorrupt, err)
		}
		if err != nil {
			return nil, err
		}
		data = snapshotlog.AppendData(data, rows)
	}
	return data[:min(uint64(len(data)), e.commit.Size)], nil
}

func (s *streamShelf) write(ctx context.Context, snap snapshot, keep []*entry) (*entry, error) {
	if len(snap.state) > stateMax {
		return nil, fmt.Errorf("%w: the state has %d bytes, and the limit in a stream is 1 GiB",
			stream.ErrBatchTooLarge, len(snap.state))
	}
	for {
		e, err := s.writeAtEnd(ctx, snap, keep)
		if !errors.Is(err, stream.ErrSeqMismatch) {
			return e, err
		}
		if err := s.passOthers(ctx, keep, err); err != nil {
			return nil, err
		}
		keep = slices.DeleteFunc(keep, func(e *entry) bool { return e.discarded })
	}
}

// passOthers moves behind the records that caused a mismatch, or returns that. They may be an operator's discards, or
// what an instance wrote that has lost its turn to this one.
func (s *streamShelf) passOthers(ctx context.Context, keep []*entry, mismatch error) error {
	span, err := firstSpan(ctx, s.Stream, store.ScanRequest{})
	if err != nil || span.End <= s.next {
		return cmp.Or(err, mismatch)
	}
	_, discarded, err := s.records(ctx, store.ScanRequest{From: &s.next, To: &span.End})
	if err != nil {
		return err
	}
	if stream.Seq(len(discarded)) < span.End-s.next {
		if s.turn == nil {
			return mismatch
		}
		if err := s.turn.confirmLatest(ctx); err != nil {
			return err
		}
	}
	for _, e := range keep {
		e.discarded = discarded[e.commit.ID()]
	}
	s.next, s.end = span.End, span.End
	return nil
}

func (s *streamShelf) discard(ctx context.Context, e *entry) error {
	// The expected sequence number fails if the list on which the caller has decided is out of date.
	record := snapshotlog.AppendDiscard(nil, time.Now().UnixNano(), e.commit.ID())
	if err := s.output.write(ctx, codeguard.Rows{Bytes: record}); err != nil {
		return err
	}
	return s.Sync(ctx)
}

func (s *streamShelf) writeAtEnd(ctx context.Context, snap snapshot, keep []*entry) (*entry, error) {
	for _, e := range keep {
		if err := s.moveIfOld(ctx, e, s.keepFrom(keep)); err != nil {
			return nil, err
		}
	}
	c := snapshotlog.Commit{KeepFrom: s.keepFrom(keep), Version: uint64(snap.version), Next: uint64(snap.input.Seq),
		Input: snap.input.Stream, Output: snap.output.Stream}
	e, err := s.store(ctx, c, snap.encode())
	if err != nil || c.KeepFrom < s.trimmed+snapshotCapacity {
		return e, err
	}
	s.trimmed = c.KeepFrom
	if _, err := s.Retain(ctx, retention.Policy{BeforeSeq: c.KeepFrom}, false); err != nil {
		s.log.Warn("replay: old snapshots stay for now", "stream", s.Name(), "error", err)
	}
	return e, nil
}

func (s *streamShelf) keepFrom(keep []*entry) uint64 {
	from := uint64(s.next)
	for _, e := range keep {
		from = min(from, e.commit.First)
	}
	return from
}

// moveIfOld copies a snapshot to the end of the stream if it holds back too much.
func (s *streamShelf) moveIfOld(ctx context.Context, e *entry, keepFrom uint64) error {
	c := e.commit
	if uint64(s.next)-c.End() < wasteMax*max(c.End()-c.First, snapshotCapacity) {
		return nil
	}
	data, err := s.read(ctx, e)
	if errors.Is(err, errCorrupt) {
		e.commit.First, e.commit.Size = uint64(s.next), 0 // nothing of it is worth keeping
		return nil
	}
	if err != nil {
		return err
	}
	c.KeepFrom, c.Order = keepFrom, c.ID()+1
	moved, err := s.store(ctx, c, data)
	if err == nil {
		*e = *moved
	}
	return err
}

// store appends the chunks of data, and then c with their place.
func (s *streamShelf) store(ctx context.Context, c snapshotlog.Commit, data []byte) (*entry, error) {
	c.First, c.Size = uint64(s.next), uint64(len(data))
	c.Order = cmp.Or(c.Order, c.End()+1)
	now := time.Now().UnixNano()
	var rows []byte
	for some := range slices.Chunk(data, s.BatchMax()*snapshotlog.ChunkSize) {
		if err := s.output.write(ctx, codeguard.Rows{Bytes: rows}); err != nil {
			return nil, err
		}
		rows = snapshotlog.AppendChunks(rows[:0], now, some)
	}
	// The commit record shares the last batch, and so its sync.
	if err := s.output.write(ctx, codeguard.Rows{Bytes: c.Append(rows, now)}); err != nil {
		return nil, err
	}
	return s.entry(c), s.Sync(ctx)
}
