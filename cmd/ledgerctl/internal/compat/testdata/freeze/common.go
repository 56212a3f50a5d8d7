// The programs in this directory write what ledgerctl cannot. freeze.sh builds each of them,
// together with this file, inside the source tree of an old commit.
package main

import (
	"encoding/binary"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// batchEnds divides a store's records into three batches.
var batchEnds = []int{0, 250, 500, 700}

// batch returns batch n, from 1, of the records that freeze.sh prints as CSV.
func batch(n int) (b []byte) {
	le := binary.LittleEndian
	for i := batchEnds[n-1]; i < batchEnds[n]; i++ {
		b = le.AppendUint64(b, 0)
		b = le.AppendUint64(b, uint64(1700000000+i)*1e9)
		b = le.AppendUint32(b, uint32(10000+i*37%500))
		b = le.AppendUint32(b, uint32(1+i%9))
		b = le.AppendUint32(b, uint32(1+i%3))
		b = le.AppendUint16(b, uint16(1+i%4))
		b = append(b, byte(i%2), 0)
	}
	return b
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// kill sends SIGKILL to this process once dir has that many sealed segments.
func kill(dir string, segments int) {
	for range 1000 {
		if files, _ := filepath.Glob(dir + "/*.seg"); len(files) >= segments {
			check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		}
		time.Sleep(10 * time.Millisecond)
	}
	log.Fatalf("%s has fewer than %d segments", dir, segments)
}
