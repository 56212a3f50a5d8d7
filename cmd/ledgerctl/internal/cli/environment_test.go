package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestUnixAddressKeepsOtherFiles(t *testing.T) {
	newWorkspace(t).write("notes.txt", []byte("notes"))
	if l, err := listen("unix:notes.txt"); err == nil {
		_ = l.Close()
		t.Error("it listens in place of a regular file")
	}
	if text, err := os.ReadFile("notes.txt"); err != nil || string(text) != "notes" {
		t.Errorf("the file has %q, %v", text, err)
	}
}

func TestWalkSkipsLostAndFound(t *testing.T) {
	if runtime.GOOS == "windows" || os.Geteuid() == 0 {
		t.Skip("needs a user whom a mode keeps out")
	}
	root := t.TempDir()
	fills := filepath.Join(root, "fills")
	if code, _, errs := command(t, "create", fills, "--field", "id:u64"); code != exitOK {
		t.Fatal(errs)
	}
	for _, name := range []string{"lost+found", "orders"} {
		if err := os.Mkdir(filepath.Join(root, name), 0); err != nil {
			t.Fatal(err)
		}
		var found []string
		err := walkStreams(root, func(dir string) error {
			found = append(found, dir)
			return nil
		})
		if mayBeStream := name == "orders"; (err != nil) != mayBeStream || !slices.Equal(found, []string{fills}) {
			t.Errorf("with an unreadable %s: %v, %v", name, found, err)
		}
	}
}

func TestWireURLWithHTTPPort(t *testing.T) {
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	newWorkspace(t)
	t.Setenv("LEDGER_TOKEN_FILE", "token")
	// An HTTP server responds at the first line break, which this token's length puts into the greeting.
	if err := os.WriteFile("token", []byte("0123456789"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, errs := command(t, "dump", "ledger://"+web.Listener.Addr().String()+"/fills")
	if code == exitOK || !strings.Contains(errs, "HTTP port") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}
