package cluster

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestAdoptAgain: a Create that was interrupted after it had changed the streams comes to the same cluster when
// it is called again, with all that the log has to know of them.
func TestAdoptAgain(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	for _, d := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		dir := filepath.Join(root, d.String())
		s, err := stream.Create(dir, stream.Options{Schema: orders, Capacity: 64, Durability: d, FirstSeq: 7,
			Retention: retention.Policy{KeepRecords: 1 << 20}})
		if err != nil {
			t.Fatal(err)
		}
		for i := range uint64(10) {
			if _, _, err := s.AppendOnce(stream.ProducerID{byte(i % 3)}, i/3+1, records(int(i), 20)); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		c, err := stream.OpenConsumer(dir, "desk")
		if err == nil {
			err = errors.Join(c.Reset(0), c.Reset(0), c.Commit(150))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var first []byte
	for try := range 3 {
		s := new(state.State)
		if err := adopt(disk.OS(), root, s); err != nil {
			t.Fatal(err)
		}
		if c := s.Streams()[0].Consumers[0]; c.Moves != 2 {
			t.Errorf("a consumer that was reset twice is adopted as %+v", c)
		}
		got, err := s.Encode()
		if first == nil {
			first = got
		}
		if err = errors.Join(err); err != nil || !bytes.Equal(got, first) {
			t.Errorf("try %d: %v\n%s\nat first:\n%s", try, err, got, first)
		}
	}
}
