package stream

import (
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/retention"
)

// wantRecords returns an error unless a snapshot has exactly the records [4, 14).
func wantRecords(snap *Snapshot, err error) error {
	if err != nil {
		return err
	}
	defer func() { _ = snap.Close() }()
	var rows []byte
	for b, err := range snap.Range(snap.First(), snap.End()) {
		if err == nil {
			rows, err = b.Rows(rows)
		}
		if err != nil {
			return err
		}
	}
	if got := len(rows) / stampSchema.Width(); got != 10 || snap.End() != 14 {
		return fmt.Errorf("%d records up to %d, without an error", got, snap.End())
	}
	return nil
}

func readAsReader(fsys disk.FS, dir string) error {
	r, err := OpenReaderOn(fsys, dir)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	return wantRecords(r.Snapshot())
}

func TestReadFaultsAreNotCorruption(t *testing.T) {
	longtest.Sequential(t)
	paths := map[string]func(disk.FS) error{
		"reader": func(fsys disk.FS) error { return readAsReader(fsys, "/s") },
		"writer": func(fsys disk.FS) error {
			s, err := OpenOn(fsys, "/s", OpenOptions{})
			if err != nil {
				return err
			}
			return errors.Join(wantRecords(s.Snapshot()), s.Close())
		},
		"consumer": func(fsys disk.FS) error {
			c, err := openConsumerOn(fsys, "/s", "risk")
			if err != nil {
				return err
			}
			if err := c.Commit(5); !errors.Is(err, ErrRange) {
				return errors.Join(err, errors.New("a commit below the position is not refused"))
			}
			return c.Commit(9)
		},
		"backup": func(fsys disk.FS) error {
			if _, err := backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{}); err != nil {
				return err
			}
			return readAsReader(fsys, "/copy")
		},
	}
	for _, mode := range longtest.Sample([]Durability{Commit, Os}, 2) {
		d, s := onSim(t, mode, 4)
		put(t, s, 4, 4, 4, 2)
		settle(t, s)
		must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 4}, false))
		if err := must[*Consumer](t)(openConsumerOn(d.FS(), "/s", "risk")).Commit(9); err != nil {
			t.Fatal(err)
		}
		running := d.Kill() // an Os stream has not synced its last records yet
		closeWriter(t, s)
		for name, read := range paths {
			t.Run(mode.String()+"/"+name, func(t *testing.T) { volumetest.EachReadFault(t, running, read) })
		}
	}
}

func getAsReader(fsys disk.FS, seq Seq) error {
	r, err := openReaderOn(fsys, "/s")
	if err != nil {
		return err
	}
	snap, err := r.Snapshot()
	if err != nil {
		return errors.Join(err, r.Close())
	}
	_, err = snap.Get(nil, seq)
	return errors.Join(err, snap.Close(), r.Close())
}

// The journals have long been used again, so only its file has a record.
func TestReadFaultInsideASegment(t *testing.T) {
	d, s := onSim(t, Commit, 4)
	for range 12 {
		put(t, s, 4)
		settle(t, s)
	}
	closeWriter(t, s)
	volumetest.EachReadFault(t, d, func(fsys disk.FS) error { return getAsReader(fsys, 5) })
}
