//go:build linux

package main

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

const fillBytes = 64

func baseline(batch int) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		f := must(os.Create(filepath.Join(dir, "plain")))
		defer f.Close()
		rows := make([]byte, batch*fillBytes)
		for range callCount() {
			must(f.Write(rows))
		}
		settle()
		return scheduled(func(i int) {
			must(f.WriteAt(rows, int64(i*len(rows))))
			check(syscall.Fdatasync(int(f.Fd())))
		})
	}
}

type withoutNotes struct{ pebble.Logger }

func (withoutNotes) Infof(string, ...any) {}

// inPebble stores fills under ascending keys, without an index of their IDs.
func inPebble(batch int) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		db := must(pebble.Open(dir, &pebble.Options{Logger: withoutNotes{pebble.DefaultLogger}}))
		defer db.Close()
		record := make([]byte, fillBytes)
		settle()
		return scheduled(func(i int) {
			b := db.NewBatch()
			for k := range batch {
				binary.BigEndian.PutUint64(record, uint64(i*batch+k))
				binary.LittleEndian.PutUint64(record[8:], uint64(time.Now().UnixNano()))
				check(b.Set(record[:8], record[8:], nil))
			}
			check(b.Commit(pebble.Sync))
			check(b.Close())
		})
	}
}
