package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// generate runs the generator and returns its files by the names of those that
// are checked in.
func generate(t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	made := make(map[string]string)
	args := []string{"run", ".", "-pkg", "packed"}
	for flag, name := range map[string]string{"-out": "kernel_amd64.s", "-stubs": "stubs_amd64.go",
		"-find": "find_amd64.go"} {
		path, err := filepath.Abs(filepath.Join("..", name))
		if err != nil {
			t.Fatal(err)
		}
		made[path] = filepath.Join(dir, name)
		args = append(args, flag, made[path])
	}
	if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return made
}

// TestGenerated: the files that are checked in are what the generator writes.
func TestGenerated(t *testing.T) {
	for path, made := range generate(t) {
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(made)
		if err != nil {
			t.Fatal(err)
		}
		// The first line has the command.
		_, want, _ = bytes.Cut(want, []byte("\n"))
		_, got, _ = bytes.Cut(got, []byte("\n"))
		if !bytes.Equal(want, got) {
			t.Errorf("%s is not what the generator writes: run go generate", path)
		}
	}
}
