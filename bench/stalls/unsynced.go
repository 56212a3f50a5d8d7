//go:build linux

package main

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

const unsyncedGap = 10 * time.Microsecond

// unsynced appends 100,000 single fills per second. The caller allocates nothing, so all collections are Ledger's.
func unsynced(durability stream.Durability) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		db := must(local.Open(dir, local.Options{}))
		defer db.Close()
		fills := newJournal(db, "fills", 1, store.Config{Durability: durability})
		id := make([]byte, 16)
		settle()
		runtime.GC()
		return scheduledEvery(unsyncedGap, func(i int) {
			for digit := range id {
				id[digit] = 'A' + byte(i>>(4*digit)&15)
			}
			fills.batch[0].TS, fills.batch[0].ID = time.Now(), unsafe.String(&id[0], len(id))
			must(fills.Append(ctx, fills.batch))
		})
	}
}

// intoMapping is the baseline of unsynced. It stores each fill into a file whose pages are ready.
func intoMapping(dir string) []time.Duration {
	f := must(os.Create(filepath.Join(dir, "plain")))
	defer f.Close()
	size := must(f.Write(make([]byte, int(*lasts/unsyncedGap)*fillBytes)))
	mapped := must(syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	defer func() { check(syscall.Munmap(mapped)) }()
	settle()
	clear(mapped)
	runtime.GC()
	row := make([]byte, fillBytes)
	return scheduledEvery(unsyncedGap, func(i int) { copy(mapped[i*fillBytes:], row) })
}
