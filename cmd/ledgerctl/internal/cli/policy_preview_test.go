package cli

import (
	"strings"
	"testing"
)

func TestAlterNamesTheRulesThatItRemoves(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, "create s --shape fill --capacity 16 --keep-records 1000 --before-seq 1 --consumed")
	for _, step := range []struct{ flags, removed string }{
		{"--before-seq 2 --max-age 30d", "--keep-records 1000, --consumed"},
		{"--max-age 60d --before 2020-01-01", "--before-seq 2"},
		{"--max-age 9d --before 2020-01-01", ""},
	} {
		_, note, _ := strings.Cut(succeed(t, "alter s "+step.flags), "this removes ")
		if got, _, _ := strings.Cut(note, ";"); got != step.removed {
			t.Errorf("%s removes %q, want %q", step.flags, got, step.removed)
		}
	}
}
