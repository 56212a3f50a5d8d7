package tidy

import (
	"regexp"
	"strings"
	"testing"
)

// TestServerChoosesItsModeOnce keeps requests from asking whether the server is a cluster's node. The few tests
// that remain are about the server as a whole: its options, identity, metrics and background work.
func TestServerChoosesItsModeOnce(t *testing.T) {
	const most = 6
	asks := regexp.MustCompile(`(?i)\bnode [!=]= nil`)
	var places []string
	sources(t, func(path string, content []byte) {
		if !strings.HasPrefix(path, "server/") || strings.HasSuffix(path, "_test.go") {
			return
		}
		for range asks.FindAll(content, -1) {
			places = append(places, path)
		}
	})
	if len(places) == 0 || len(places) > most {
		t.Errorf("got %d tests for a node, want 1 to %d; add a method to server's mode instead: %v",
			len(places), most, places)
	}
}
