//go:build linux

package libledger

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// TestHosts requires each host of tests/hosts.c to behave as it does without the library.
func TestHosts(t *testing.T) {
	prefix(t, "gcc")
	sanitizers := map[string]string{"gcc": "none address thread"}
	if longtest.Enabled() {
		const all = "none address thread undefined leak"
		sanitizers = map[string]string{"gcc": all, "clang-22": all + " memory"}
	}
	// Like a plugin in Rust, it has a loader of its own and can be unloaded.
	plugin := t.TempDir() + "/plugin.so"
	run(t, ".", "gcc", "-std=c23", "-fPIC", "-shared", "-Wl,-Bsymbolic", "-o", plugin, "loader/loader.c",
		fmt.Sprintf("-DLEDGER_ENGINE_DIR=%q", os.Getenv("LIBLEDGER")+"/lib"))
	for compiler, list := range sanitizers {
		for sanitizer := range strings.FieldsSeq(list) {
			t.Run(compiler+"-"+sanitizer, func(t *testing.T) {
				alone, linked := buildHosts(t, compiler, sanitizer)
				for host := range strings.FieldsSeq(run(t, ".", alone)) {
					t.Run(host, func(t *testing.T) { compareHost(t, host, alone, linked, plugin) })
				}
			})
		}
	}
}

func buildHosts(t *testing.T, compiler, sanitizer string) (alone, linked string) {
	lib, dir := prefix(t, compiler)+"/lib", t.TempDir()
	cc := []string{compiler, "-pthread"}
	if sanitizer != "none" {
		cc = append(cc, "-fsanitize="+sanitizer)
	}
	build := func(args ...string) { run(t, ".", slices.Concat(cc, args)...) }
	object, alone, linked := dir+"/hosts.o", dir+"/alone", dir+"/linked"
	build("-std=c23", "-O1", "-Wall", "-Wextra", "-Werror", "-Iinclude", "-c", "-o", object, "tests/hosts.c")
	build("-no-pie", "-o", alone, object, "-ldl")
	build("-no-pie", "-o", linked, object, "-Wl,--no-as-needed,-rpath,"+lib, "-L"+lib, "-lledger", "-ldl")
	return alone, linked
}

func compareHost(t *testing.T, host, alone, linked, plugin string) {
	want, stderr := observe(t, "STORE=never", alone, host)
	if !strings.HasPrefix(want, "started\n") || strings.Contains(stderr, "last error:") {
		t.Fatalf("the host fails by itself:\n%s\n%s", want, stderr)
	}
	ways := map[string][]string{
		"without a store":            {"STORE=never", linked},
		"opened before the set-up":   {"STORE=early", linked},
		"opened after the set-up":    {"STORE=late", linked},
		"linked, opened by a plugin": {"STORE=early", "PLUGIN=" + plugin, linked},
	}
	if host != "settings" { // without the wrappers, sigaction shows the dispatcher
		ways["only in a plugin"] = []string{"STORE=late", "PLUGIN=" + plugin, alone}
	}
	for way, args := range ways {
		got, stderr := observe(t, append(args, host)...)
		if got != want {
			t.Errorf("%s:\n%s\nwithout the library:\n%s\n%s", way, got, want, stderr)
		}
	}
}

var sanitizerFinding = regexp.MustCompile(`SUMMARY: \w+: [\w-]+`)

// observe returns what a host prints, what its sanitizer finds, and how it ends.
func observe(t *testing.T, args ...string) (behaviour, stderr string) {
	env := []string{"env", "ASAN_OPTIONS=symbolize=0",
		"TSAN_OPTIONS=symbolize=0:atexit_sleep_ms=0:report_signal_unsafe=0"}
	cmd := command(t, t.TempDir(), append(env, args...)...)
	var said strings.Builder
	cmd.Stderr = &said
	out, end := cmd.Output()
	return fmt.Sprint(string(out), sanitizerFinding.FindAllString(said.String(), -1), end), said.String()
}
