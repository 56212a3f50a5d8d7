package tier

import (
	"bytes"
	"errors"
	"path/filepath"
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

// A reader does not hold the writer's files, so retention can move them after the reader's snapshot was taken.
func TestRetentionOvertakesASnapshot(t *testing.T) {
	dir := newStream(t, 40)
	remote := NewRemote(t.Context(), dir, Options{})
	t.Cleanup(func() { noError(t, remote.Close()) })
	s, err := stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
	noError(t, err)
	defer func() { noError(t, s.Close()) }()
	_, err = s.Alter(stream.Change{Tier: new(Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}.String())})
	noError(t, err)
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err)
	keep := func(records uint64) {
		_, err := tr.Upload(t.Context())
		noError(t, err)
		_, err = s.Retain(retention.Policy{KeepRecords: records}, false)
		noError(t, err)
	}
	keep(32)
	for range 3 {
		_, _, err = s.Append(make([]byte, 8*fills.Width()))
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
