package cluster

// A bucket gets a stream's kept.json only after all records that the file has seen, and before its floor rises: see
// tier/kept.go.

import (
	"context"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/stream"
)

// carryState gives the log and the bucket the checkpoints that include the records below floor.
func (j *tierJob) carryState(ctx context.Context, floor uint64) error {
	isKept, err := j.owner.kept.carry(ctx, j.e, j.l, []stream.Range{{To: stream.Seq(floor)}})
	if err != nil || !isKept {
		return err
	}
	if err := j.uploadSeen(ctx); err != nil {
		return err
	}
	_, err = j.upload(ctx)
	return err
}

// uploadSeen seals and uploads the records of any stream that the checkpoints have seen. The next cut then has them.
func (j *tierJob) uploadSeen(ctx context.Context) error {
	seen := map[string]uint64{} // by name
	err := j.inState(ctx, func(s *state.State, st *state.Stream) {
		for _, other := range s.NotUploadedFor(st) {
			seen[other.Name] = st.Carried.Reach.Seen[other.ID]
		}
	})
	if err != nil {
		return err
	}
	for name, end := range seen {
		if err := j.uploadBelow(ctx, name, end); err != nil {
			return fmt.Errorf("the kept state needs the records of %s in their bucket: %w", name, err)
		}
	}
	return nil
}

func (j *tierJob) uploadBelow(ctx context.Context, name string, end uint64) error {
	l := j.e.catalog.find(name)
	if l == nil { // it has just been removed
		return nil
	}
	other, err := j.owner.job(j.e, l)
	if err != nil {
		return err
	}
	sealed, err := j.e.store.SealedEnd(l.number)
	if err == nil && sealed < end {
		err = j.e.simple(ctx, name, command.Command{Kind: command.Seal, Stream: l.number})
	}
	if err == nil {
		_, err = other.uploadSealed(ctx)
	}
	return err
}
