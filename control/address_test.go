//go:build unix

package control

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSocketThroughLink(t *testing.T) {
	path := filepath.Join(t.TempDir(), strings.Repeat("d", 2*addressMax), "socket")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	short, done, err := throughLink(path)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("unix", short)
	done()
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Dir(filepath.Dir(short))); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the link's directory remains: %v", err)
	}
}
