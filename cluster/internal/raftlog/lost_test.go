package raftlog

import (
	"errors"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
)

func TestLoseLastsUntilTheLogReachesIt(t *testing.T) {
	dir, lost := t.TempDir(), Position{Term: 1, Index: 2}
	for i, want := range []Position{lost, {}} {
		l, err := Open(disk.OS(), dir, Options{FileBytes: 64 << 10})
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			err = l.Lose(lost)
		}
		entries := []*pb.Entry{{Term: new(uint64(1)), Index: new(uint64(i + 1))}}
		if err := errors.Join(err, l.Append(nil, entries, true), l.Close()); err != nil {
			t.Fatal(err)
		}
		if l, err = OpenReadOnly(disk.OS(), dir, Position{}); err != nil {
			t.Fatal(err)
		}
		if l.Lost() != want || l.LastIndex() != uint64(i+1) {
			t.Errorf("lost %v with %d entries, want %v", l.Lost(), l.LastIndex(), want)
		}
		if err := errors.Join(l.Lose(lost), l.Close()); !errors.Is(err, ErrFailed) {
			t.Errorf("a write to a read-only log: %v", err)
		}
	}
}
