package volumetest

import (
	"os"
	"runtime"
	"testing"
)

// Symlink makes a symbolic link. If Windows cannot, it skips the rest of the test: links need a privilege there, and
// Wine reports success without making one.
func Symlink(t testing.TB, target, link string) {
	t.Helper()
	err := os.Symlink(target, link)
	if err == nil {
		_, err = os.Lstat(link)
	}
	if err != nil && runtime.GOOS == "windows" {
		t.Skipf("no symbolic links here: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
}
