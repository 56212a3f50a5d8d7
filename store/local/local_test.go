package local_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func goList(t *testing.T, args ...string) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps"}, args...)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
}

// go mod tidy downloads what a program's packages import, and what the tests of those packages import.
func TestLightModules(t *testing.T) {
	longtest.Sequential(t)
	allowed := []string{"example.com/ledger", "github.com/edsrzf/mmap-go", "github.com/klauspost/crc32",
		"golang.org/x/mod", "golang.org/x/sys", "golang.org/x/text",
		"github.com/transparency-dev/merkle", "pgregory.net/rapid"} // the last two only for tests
	own := goList(t, "-f", "{{if and .Module .Module.Main}}{{.ImportPath}}{{end}}", ".", "../audit", "../../replay")
	for _, module := range goList(t, append([]string{"-test", "-f", "{{with .Module}}{{.Path}}{{end}}"}, own...)...) {
		if !slices.Contains(allowed, module) {
			t.Errorf("a program that uses store/local would download %s; move the tests that need it", module)
		}
	}
}

func TestLightProgram(t *testing.T) {
	longtest.SlowSequential(t)
	program := filepath.Join(t.TempDir(), "program")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./testdata/program")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if size := must(os.Stat(program)).Size(); size >= 21_000_000 { // with the queries, which retention runs
		t.Errorf("the program has %d bytes", size)
	}
	out, err := exec.CommandContext(t.Context(), program, t.TempDir()).CombinedOutput()
	if err != nil || string(out) != "3\n" {
		t.Errorf("%v: %s", err, out)
	}
}

func TestTieredStreamsAreRefused(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	db := must(local.Open(dir, local.Options{}))
	defer func() { must(0, db.Close()) }()
	s := must(store.Ensure[struct{ TS time.Time }](ctx, db, "s", store.Config{})).Stream()
	tier := stream.Change{Tier: new(`{"url":"file:///nowhere"}`)}
	if _, err := s.Alter(ctx, tier); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("setting a tier: %v", err)
	}
	must(0, s.Close())
	engine := must(stream.Open(filepath.Join(dir, "s"), stream.OpenOptions{}))
	must(engine.Alter(tier))
	must(0, engine.Close())
	_, err := db.Open(ctx, "s", store.OpenOptions{})
	if !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "store/connect") {
		t.Errorf("opening a tiered stream: %v", err)
	}
	if _, err := local.Open("ledger://127.0.0.1:1", local.Options{}); !errors.Is(err, stream.ErrOption) {
		t.Errorf("opening a URL: %v", err)
	}
}
