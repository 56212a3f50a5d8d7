package tier

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// A bucket that is missing when the writer starts is an error, not a gap, and works once it is back.
func TestBucketMissingAtOpen(t *testing.T) {
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "bucket")
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := stream.Create(dir, stream.Options{Schema: fills, Capacity: 8, Tier: Attend(Options{})})
	check(nil, errors.Join(err, os.Mkdir(archive, 0o700)))
	_, _, err = s.Append(make([]byte, 16*fills.Width()))
	check(nil, errors.Join(err, s.Seal()))
	check(s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(archive)}.String())}))
	uploader, _, err := OpenStream(dir, Options{})
	check(nil, err)
	check(uploader.Upload(t.Context()))
	check(s.Retain(retention.Policy{BeforeSeq: 8}, false))
	check(nil, errors.Join(s.Close(), os.Rename(archive, archive+".away")))

	s, err = stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
	check(nil, err)
	defer s.Close()
	snap, err := s.Snapshot()
	check(nil, err)
	defer snap.Close()
	if _, err := snap.Get(nil, 0); err == nil || errors.Is(err, stream.ErrDropped) {
		t.Errorf("without the bucket: %v", err)
	}
	check(nil, os.Rename(archive+".away", archive))
	check(snap.Get(nil, 0))
	if dropped, err := s.Retain(retention.Policy{BeforeSeq: 16}, false); err != nil || len(dropped) != 1 {
		t.Errorf("with the bucket back, retention drops %v: %v", dropped, err)
	}
}
