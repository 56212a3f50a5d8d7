package tidy

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// leftover matches what a run leaves behind: a temporary directory of Go, a secret, a log, or a stream's files.
var leftover = regexp.MustCompile(`(^|/)([a-z-]*[0-9]{8,}/|token$|stream\.json$)|\.(log|key|pem|seg|sock|prof)$`)

func isLeftover(name string) bool {
	isInput := strings.Contains("/"+name, "/testdata/") || name == "examples/fix/broker.log"
	return !isInput && leftover.MatchString(name)
}

func TestLeftoversAreRecognized(t *testing.T) {
	for name, want := range map[string]bool{
		"bench/stalls3601295995/notes.txt": true, "bench/day/token": true, "bench/0.log": true, "venue.key": true,
		"fills/stream.json": true, "cli/serve_token.go": false, "segment/testdata/golden/0.seg": false,
	} {
		if isLeftover(name) != want {
			t.Errorf("%s is a leftover: %v, want %v", name, !want, want)
		}
	}
}

func TestNoLeftoversAreTracked(t *testing.T) {
	list := exec.CommandContext(t.Context(), "git", "ls-files", "-z")
	list.Dir = filepath.Join("..", "..", "..")
	tracked, err := list.Output()
	if err != nil {
		t.Skip("needs git and a clone")
	}
	for name := range strings.SplitSeq(string(tracked), "\x00") {
		if isLeftover(name) {
			t.Errorf("%s looks like the scratch file of a run: remove it, or move it to a testdata directory", name)
		}
	}
}
