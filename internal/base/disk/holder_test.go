package disk

import (
	"os"
	"testing"
)

// TestHolder: the process that has a directory locked is named, where the system tells.
func TestHolder(t *testing.T) {
	if !Linux {
		t.Skip("only Linux tells who holds a lock")
	}
	dir := t.TempDir()
	if pid, _ := Holder(dir); pid != 0 {
		t.Errorf("a free lock is held by %d", pid)
	}
	l, err := OS().Lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	pid, program := Holder(dir)
	if pid == 0 {
		t.Skip("/proc/locks doesn't have this file system's locks")
	}
	if pid != os.Getpid() || program == "" {
		t.Errorf("it is held by %d %q, want %d", pid, program, os.Getpid())
	}
}
