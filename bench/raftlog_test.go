package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/access"
)

var openRaftLog = cluster.Internal(access.Key{}).OpenLog

// A raftLog appends one entry and returns when it is on disk.
type raftLog struct {
	append func(index uint64, data []byte) error
	close  func() error
}

// raftLogs are the logs, and what the disk itself takes for the same bytes.
var raftLogs = []struct {
	name string
	open func(dir string) (raftLog, error)
}{
	{"floor", openFloorLog},
	{"ledger", func(dir string) (raftLog, error) {
		l, err := openRaftLog(dir)
		if err != nil {
			return raftLog{}, err
		}
		return raftLog{func(i uint64, data []byte) error {
			return l.Append(&pb.HardState{Term: new(uint64(1)), Vote: new(uint64(1)), Commit: new(i - 1)},
				[]*pb.Entry{{Term: new(uint64(1)), Index: new(i), Data: data}}, true)
		}, l.Close}, nil
	}},
	{"etcd", func(dir string) (raftLog, error) {
		l, err := etcdwal.Create(zap.NewNop(), filepath.Join(dir, "wal"), nil)
		if err != nil {
			return raftLog{}, err
		}
		return raftLog{func(i uint64, data []byte) error {
			return l.Save(&pb.HardState{Term: new(uint64(1)), Vote: new(uint64(1)), Commit: new(i - 1)},
				[]*pb.Entry{{Term: new(uint64(1)), Index: new(i), Data: data}})
		}, l.Close}, nil
	}},
	{"raft-wal", func(dir string) (raftLog, error) {
		l, err := raftwal.Open(dir)
		if err != nil {
			return raftLog{}, err
		}
		return raftLog{func(i uint64, data []byte) error {
			return l.StoreLogs([]*raft.Log{{Index: i, Term: 1, Data: data}})
		}, l.Close}, nil
	}},
}

// openFloorLog writes to a file that is full of zeros, and syncs.
func openFloorLog(dir string) (raftLog, error) {
	const size = 64 << 20
	f, err := os.Create(filepath.Join(dir, "floor"))
	if err != nil {
		return raftLog{}, err
	}
	for at := int64(0); err == nil && at < size; at += 4096 {
		_, err = f.WriteAt(make([]byte, 4096), at)
	}
	if err == nil {
		err = f.Sync()
	}
	at := int64(0)
	return raftLog{func(_ uint64, data []byte) error {
		if at+int64(len(data)) > size {
			at = 0
		}
		if _, err := f.WriteAt(data, at); err != nil {
			return err
		}
		at += int64(len(data))
		return unix.Fdatasync(int(f.Fd()))
	}, f.Close}, err
}

// BenchmarkRaftLog appends entries one by one to logs of raft, each synced. -count runs them in
// turns: compare medians.
func BenchmarkRaftLog(b *testing.B) {
	for _, size := range []int{40, 40 << 10, 160 << 10} {
		data := make([]byte, size)
		for i := range data {
			data[i] = byte(i*7 + i>>8)
		}
		for _, l := range raftLogs {
			b.Run(fmt.Sprintf("%s/%d", l.name, size), func(b *testing.B) {
				log, err := l.open(b.TempDir())
				if err != nil {
					b.Fatal(err)
				}
				for i := uint64(1); b.Loop(); i++ {
					if err := log.append(i, data); err != nil {
						b.Fatal(err)
					}
				}
				b.SetBytes(int64(size))
				if err := log.close(); err != nil {
					b.Fatal(err)
				}
			})
		}
	}
}
