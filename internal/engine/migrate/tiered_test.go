package migrate

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var errBucketRead = errors.New("the bucket was read")

// offlineTier confirms every upload and fails every read.
type offlineTier struct{}

func (offlineTier) View(context.Context, stream.Seq) (stream.RemoteView, error) {
	return nil, errBucketRead
}
func (offlineTier) Confirm(_ context.Context, d []retention.Dropped) ([]retention.Dropped, error) {
	return d, nil
}
func (offlineTier) Stats() stream.TierStats { return stream.TierStats{} }
func (offlineTier) Close() error            { return nil }

// beforeMkdir calls a function when a migration creates its destination.
type beforeMkdir struct {
	disk.FS
	call func() error
}

func (f beforeMkdir) Mkdir(dir string) error { return errors.Join(f.call(), f.FS.Mkdir(dir)) }

// Records that move to the bucket just after a migration starts must not count as expired.
func TestTieredMeanwhile(t *testing.T) {
	sch := fields(t, schema.Nanosecond, "n:i64")
	for _, spread := range []bool{false, true} {
		dir, dest := t.TempDir(), filepath.Join(t.TempDir(), "new")
		s, err := stream.Create(dir, stream.Options{Schema: sch, Capacity: 8,
			Tier: func(*stream.Stream, stream.Tier) (stream.Tier, error) { return offlineTier{}, nil }})
		if err != nil {
			t.Fatal(err)
		}
		_, _, appendErr := s.Append(make([]byte, 16*sch.Width()))
		_, err = s.Alter(stream.Change{Tier: new("{}")})
		if err = errors.Join(err, appendErr, s.Seal()); err != nil {
			t.Fatal(err)
		}
		fsys := beforeMkdir{disk.OS(), func() error {
			_, err := s.Retain(retention.Policy{BeforeSeq: 8}, false)
			return err
		}}
		o := Options{Remote: func(string) stream.Remote { return offlineTier{} }}
		if spread {
			rule := Rule{Of: func([]byte) int { return 0 }}
			_, err = spreadOn(t.Context(), fsys, []string{dir}, []string{dest}, rule, o)
		} else {
			_, err = runOn(t.Context(), fsys, dir, dest, o)
		}
		if err = errors.Join(err, s.Close()); !errors.Is(err, errBucketRead) {
			t.Errorf("spread %v: got %v, want a read of the bucket", spread, err)
		}
	}
}
