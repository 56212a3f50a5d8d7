//go:build unix

package secret

import (
	"io/fs"
	"testing"
)

func TestPrivateMode(t *testing.T) {
	for _, c := range []struct {
		mode                          fs.FileMode
		ownedByRoot, readByRoot, want bool
	}{
		{0o600, false, false, true},
		{0o400, true, true, true},
		{0o440, true, false, true}, // a Secret with fsGroup
		{0o640, true, false, true},
		{0o440, true, true, true},
		{0o640, true, true, false},
		{0o440, false, false, false},
		{0o460, true, false, false},
		{0o644, true, false, false}, // a Secret's default
	} {
		if got := privateMode(c.mode, c.ownedByRoot, c.readByRoot); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
