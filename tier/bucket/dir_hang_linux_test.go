package bucket

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// Opening a pipe that nobody writes to blocks like a mount that hangs.
func TestDirThatHangsEndsWithTheContext(t *testing.T) {
	longtest.Slow(t)
	root := t.TempDir()
	pipe := filepath.Join(root, "key")
	d, err := openDir(root)
	if err = errors.Join(err, syscall.Mkfifo(pipe, 0o600)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := d.Get(ctx, "key", 0, 1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want the end of the context", err)
	}
	writer, err := os.OpenFile(pipe, os.O_RDWR, 0) // lets the abandoned call return
	if err == nil {
		err = writer.Close()
	}
	if err != nil {
		t.Error(err)
	}
}
