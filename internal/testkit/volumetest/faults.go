package volumetest

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

var readKinds = []sim.Kind{sim.OpOpen, sim.OpOpenRW, sim.OpReadDir, sim.OpStat, sim.OpRead, sim.OpSize, sim.OpMap}

// An access is one kind of operation on one file.
type access struct {
	kind sim.Kind
	path string
}

// EachReadFault runs read on copies of d, and each time lets one kind of access to one file fail with EMFILE,
// ENOMEM or EIO. read must succeed or return that error, which must not pass for corruption or tampering, and must
// succeed once the fault is over. It returns an error of its own if it gets a wrong result.
func EachReadFault(t *testing.T, d *sim.Disk, read func(disk.FS) error) {
	t.Helper()
	failed := 0
	for _, a := range accessesOf(t, d.Kill(), read) {
		for _, errno := range []syscall.Errno{syscall.EMFILE, syscall.ENOMEM, syscall.EIO} {
			faulty := d.Kill()
			faulty.SetHook(func(op sim.Op) error {
				if op.Kind != a.kind || op.Path != a.path {
					return nil
				}
				return &fs.PathError{Op: op.Kind.String(), Path: op.Path, Err: errno}
			})
			if err := read(faulty.FS()); err != nil {
				failed++
				if !errors.Is(err, errno) || blamesData(err) {
					t.Errorf("%v of %s fails with %q, and the error is: %v", a.kind, a.path, errno, err)
				}
			}
			faulty.SetHook(nil)
			if err := read(faulty.FS()); err != nil {
				t.Errorf("%v of %s has failed with %q, and later: %v", a.kind, a.path, errno, err)
			}
		}
	}
	if failed == 0 {
		t.Error("no fault had an effect")
	}
}

func blamesData(err error) bool {
	text := err.Error()
	return errors.Is(err, disk.ErrCorrupt) || strings.Contains(text, "corrupt") || strings.Contains(text, "tamper")
}

// accessesOf returns the distinct reading accesses of a run without faults.
func accessesOf(t *testing.T, d *sim.Disk, read func(disk.FS) error) (all []access) {
	t.Helper()
	var mu sync.Mutex
	d.SetHook(func(op sim.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if a := (access{op.Kind, op.Path}); slices.Contains(readKinds, a.kind) && !slices.Contains(all, a) {
			all = append(all, a)
		}
		return nil
	})
	if err := read(d.FS()); err != nil {
		t.Fatalf("without a fault: %v", err)
	}
	return all
}
