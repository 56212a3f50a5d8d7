package tier

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func snapshotWith(t *testing.T, dir string, o stream.ReadOptions) *stream.Snapshot {
	r, err := stream.OpenReaderWith(dir, o)
	noError(t, err)
	snap, err := r.Snapshot()
	noError(t, err)
	t.Cleanup(func() { noError(t, errors.Join(snap.Close(), r.Close())) })
	return snap
}

// tieredStream opens a stream of 40 records with a bucket. keep uploads it and drops all but the newest records.
func tieredStream(t *testing.T) (dir string, s *stream.Stream, keep func(records uint64)) {
	dir, bucket := newStream(t, 40), t.TempDir()
	s, err := stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
	noError(t, err)
	t.Cleanup(func() { noError(t, s.Close()) })
	_, err = s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(bucket)}.String())})
	noError(t, err)
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err)
	return dir, s, func(records uint64) {
		_, err := tr.Upload(t.Context())
		noError(t, err)
		_, err = s.Retain(retention.Policy{KeepRecords: records}, false)
		noError(t, err)
	}
}

// A reader does not hold the writer's files, so retention can move them after the reader's snapshot was taken.
func TestRetentionOvertakesASnapshot(t *testing.T) {
	dir, s, keep := tieredStream(t)
	remote := NewRemote(t.Context(), dir, Options{})
	t.Cleanup(func() { noError(t, remote.Close()) })
	keep(32)
	for range 3 {
		_, _, err := s.Append(make([]byte, 8*fills.Width()))
		noError(t, errors.Join(err, s.Seal()))
	}
	attached := stream.ReadOptions{Remote: remote}
	want, err := rowsOf(snapshotWith(t, dir, attached), 0, 64)
	noError(t, err)
	scanned, fetched := snapshotWith(t, dir, attached), snapshotWith(t, dir, attached)
	local := snapshotWith(t, dir, stream.ReadOptions{})
	_, err = scanned.Get(nil, 0) // its view of the bucket predates the next upload
	noError(t, err)
	keep(8)

	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			if got, err := rowsOf(scanned, 0, 64); err != nil || !bytes.Equal(got, want) {
				t.Errorf("a scan returns %d of %d bytes: %v", len(got), len(want), err)
			}
		})
	}
	readers.Wait()
	var got []byte
	for seq := range stream.Seq(64) {
		got, err = fetched.Get(got, seq)
		noError(t, err)
	}
	if !bytes.Equal(got, want) {
		t.Error("single records differ")
	}
	if _, err := local.Get(nil, 20); !errors.Is(err, stream.ErrTiered) {
		t.Errorf("without a bucket: %v", err)
	}
}

func TestRemovedCacheIsNotAGap(t *testing.T) {
	dir, _, keep := tieredStream(t)
	keep(8)
	remote := NewRemote(t.Context(), dir, Options{})
	t.Cleanup(func() { noError(t, remote.Close()) })
	snap := snapshotWith(t, dir, stream.ReadOptions{Remote: remote})
	_, err := snap.Get(nil, 0)
	noError(t, err)
	if err := os.RemoveAll(remote.cache.dir); err != nil {
		t.Skip("this system does not remove open files: ", err)
	}
	_, err = snap.Get(nil, 10)
	if err == nil || errors.Is(err, stream.ErrDropped) || !strings.Contains(err.Error(), remote.cache.dir) {
		t.Errorf("got %v, want an error that names the cache", err)
	}
}
