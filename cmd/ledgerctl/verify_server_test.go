//go:build unix

package main

import (
	"regexp"
	"strings"
	"testing"
)

// TestVerifyServer: a server's URL stands for all its streams, and a stream's URL only for that stream.
func TestVerifyServer(t *testing.T) {
	root := t.TempDir()
	s := startServe(t, root)
	empty := ledgerctl(t, "verify", s.url)
	empty.Env = s.env
	if out, err := empty.CombinedOutput(); err == nil || !strings.Contains(string(out), "has no stream") {
		t.Errorf("a server without streams: %v: %s", err, out)
	}
	s.run("", "create", s.url+"fills", "--field", "n:u32")
	s.run("", "create", s.url+"set", "--field", "n:u32", "--partitions", "2", "--key", "n")
	web := regexp.MustCompile(`http://[^/]+`).FindString(s.curl)
	for location, want := range map[string]int{s.url: 3, strings.TrimSuffix(s.url, "/"): 3, web: 3, s.url + "set": 2} {
		if out := s.run("", "verify", location); strings.Count(out, ": ok: ") != want {
			t.Errorf("verify %s: want %d streams and partitions:\n%s", location, want, out)
		}
	}
	s.stop()
}
