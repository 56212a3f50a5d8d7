//go:build linux

package libledger

import (
	"debug/elf"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// runCases runs each case of a program in a process and a directory of its own.
func runCases(t *testing.T, source string, flags ...string) {
	program := compile(t, source, flags...)
	names := strings.Fields(run(t, ".", program))
	if len(names) == 0 {
		t.Fatal("the program has no cases")
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, t.TempDir(), program, name)
		})
	}
}

func TestCalls(t *testing.T) {
	prefix(t, "cc", "pkg-config")
	runCases(t, "tests/calls.c")
}

func TestGuest(t *testing.T) {
	prefix(t, "cc", "pkg-config")
	runCases(t, "tests/guest.c")
}

func TestSignals(t *testing.T) {
	prefix(t, "cc", "pkg-config")
	runCases(t, "tests/signals.c")
	// A sanitizer gives each thread a signal stack, and has wrappers of its own.
	t.Run("plain", func(t *testing.T) { runCases(t, "tests/signals.c", "-fno-sanitize=all") })
}

// The suppressions hide all reports about the engine, and none about the program.
func TestValgrind(t *testing.T) {
	if !longtest.Enabled() {
		t.Skip("tier: it needs LEDGER_LONG_TESTS=1")
	}
	installed, dir := prefix(t, "cc", "pkg-config", "valgrind"), t.TempDir()
	program := compile(t, "tests/memcheck.c", "-fno-sanitize=all")
	out := run(t, dir, "valgrind", "--suppressions="+installed+"/share/ledger/valgrind.supp", "--fair-sched=yes",
		"--leak-check=full", "--undef-value-errors=no", "--log-fd=1", program)
	if !strings.Contains(out, "ERROR SUMMARY: 1 errors") || !strings.Contains(out, "read_beyond_the_end") {
		t.Errorf("want only the program's own error:\n%s", out)
	}
}

// Without a hosted C library, the header sees what it sees with musl: no __GLIBC__.
func TestOtherCLibraryIsRefused(t *testing.T) {
	dir := prefix(t, "cc")
	out, err := command(t, dir, "cc", "-ffreestanding", "-fsyntax-only", "include/ledger.h").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "cannot be loaded with musl") {
		t.Errorf("got %v: %s", err, out)
	}
}

// version1 is permanent. A later version has a list of its own.
const version1 = `append cell close consume cursor ensure find finish flush get next note open producer query route scan
	send set symbol sync text version wait`

const version2 = version1 + ` declare last number settled`

// wrappers are the functions of the C library that the loader replaces.
const wrappers = "sigaction sigaltstack siginterrupt signal bsd_signal ssignal sysv_signal __sysv_signal sigset"

func TestExportedSymbols(t *testing.T) {
	dir := prefix(t)
	for library, start := range map[string]string{"libledger.so.1": "ledger_", "libledger-engine.so.1": "ledger_engine_"} {
		file, err := elf.Open(dir + "/lib/" + library)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		symbols, err := file.DynamicSymbols()
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range symbols {
			isExported := s.Section != elf.SHN_UNDEF && elf.ST_BIND(s.Info) != elf.STB_LOCAL
			isWrapper := start == "ledger_" && slices.Contains(strings.Fields(wrappers), s.Name)
			isVariable := s.Name == "ledger_engine_process" || s.Name == "ledger_engine_signals" // for the loader
			if isExported && !isWrapper && !isVariable {
				got = append(got, strings.TrimPrefix(s.Name, start))
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, slices.Sorted(strings.FieldsSeq(version2))) {
			t.Errorf("%s exports %s", library, got)
		}
		if name, err := file.DynString(elf.DT_SONAME); !slices.Equal(name, []string{library}) {
			t.Errorf("%s calls itself %s: %v", library, name, err)
		}
	}
}
