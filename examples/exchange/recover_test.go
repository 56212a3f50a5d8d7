package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// TestFillsLost: of the fills, a power loss may take what was not sealed. Here it
// takes all of them.
func TestFillsLost(t *testing.T) {
	dir, want := kept(t)
	if err := os.RemoveAll(filepath.Join(dir, "fills")); err != nil {
		t.Fatal(err)
	}
	out := program(t, exitFine, small(dir)...)
	if got := endState(t, out); got != want {
		t.Errorf("it comes to %s, before the loss to %s\n%s", got, want, out)
	}
}

// rewriteFills writes the journal of fills again, with what change makes of them.
func rewriteFills(t *testing.T, dir string, change func([]shapes.Fill) []shapes.Fill) {
	t.Helper()
	fills := allRecords[shapes.Fill](t, filepath.Join(dir, "fills"))
	if err := os.RemoveAll(filepath.Join(dir, "fills")); err != nil {
		t.Fatal(err)
	}
	j, err := openJournals(t.Context(), dir, flow.GeneratorScale, false)
	if err != nil {
		t.Fatal(err)
	}
	_, err = j.fills.Append(t.Context(), change(fills))
	if err := errors.Join(err, j.db.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestFillsLostInTheMiddle: a power loss may leave a hole. All fills are then made again.
func TestFillsLostInTheMiddle(t *testing.T) {
	longtest.Slow(t)
	dir := t.TempDir()
	args := []string{"--dir", dir, "--orders", "120000", "--batch", "2048", "--keep", "0"}
	want := endState(t, program(t, exitFine, args...))
	fills := filepath.Join(dir, "fills")
	info, err := stream.ReadInfo(fills)
	if err != nil {
		t.Fatal(err)
	}
	segments, err := filepath.Glob(filepath.Join(fills, "*.seg"))
	if err != nil || len(segments) < 3 {
		t.Fatal(segments, err)
	}
	first := func(path string) uint64 {
		seq, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(path), ".seg"), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return seq
	}
	hole := metafile.Drop{From: first(segments[1]), To: first(segments[2]), Reason: metafile.ReasonLoss, At: time.Now()}
	drops, err := metafile.Drops{ID: metafile.FormatID(info.ID)}.Add(hole).Encode()
	if err == nil {
		err = os.WriteFile(filepath.Join(fills, metafile.DropsFile), drops, 0o640)
	}
	if err := errors.Join(err, os.Remove(segments[1])); err != nil {
		t.Fatal(err)
	}
	if got := endState(t, program(t, exitFine, args...)); got != want {
		t.Errorf("it comes to %s, before the loss to %s", got, want)
	}
}

// TestRestartFromSnapshot: a restart needs neither the orders before its snapshot nor those before the
// generator's bookmark, and ends with the fingerprint of a day that was never interrupted.
func TestRestartFromSnapshot(t *testing.T) {
	longtest.Slow(t)
	dir := t.TempDir()
	args := []string{"--dir", dir, "--orders", "130000", "--batch", "1000", "--keep", "0", "--flow", "steady"}
	killed(t, append(args, "--kill-after", "110000")...)
	first, hidden := filepath.Join(dir, "orders", "00000000000000000000.seg"), filepath.Join(t.TempDir(), "seg")
	content, err := os.ReadFile(first)
	if err != nil {
		t.Fatal(err)
	}
	damaged := slices.Clone(content)
	damaged[1000] ^= 4
	if err := errors.Join(os.WriteFile(hidden, damaged, 0o640), os.Rename(hidden, first)); err != nil {
		t.Fatal(err)
	}
	killed(t, append(args, "--kill-after", "15000")...)
	if err := errors.Join(os.WriteFile(hidden, content, 0o640), os.Rename(hidden, first)); err != nil {
		t.Fatal(err)
	}
	for _, other := range [][]string{{"--seed", "2"}, {"--symbols", "7"}, {"--date", "2026-01-06"}} {
		out := program(t, exitFailed, append(args, other...)...)
		if !strings.Contains(out, "another input, seed or flow") {
			t.Errorf("%v: %s", other, out)
		}
	}
	if out := program(t, exitFailed, append(args, "--orders", "10")...); !strings.Contains(out, "--orders as before") {
		t.Error(out)
	}
	out := program(t, exitFine, args...)
	for _, want := range []string{" 0 that no snapshot covers", "fingerprint 58c130453d8b92da",
		"rejected: unknown id                 29", "rejected: no longer resting         854"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
}

// TestContradictions: what can't be the work of a kill is refused.
func TestContradictions(t *testing.T) {
	longtest.Slow(t)
	first := func(change func(*shapes.Fill)) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) {
			rewriteFills(t, dir, func(f []shapes.Fill) []shapes.Fill { change(&f[0]); return f })
		}
	}
	acks := func(change func([]byte) []byte) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) {
			path := filepath.Join(dir, "acks")
			b, err := os.ReadFile(path)
			if err == nil {
				err = os.WriteFile(path, change(b), 0o640)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, tc := range []struct {
		name   string
		change func(t *testing.T, dir string)
		args   []string
		code   int
		want   string
	}{
		{"nothing", acks(slices.Clone[[]byte]), nil, exitFine, ""},
		{"an acknowledgement that was cut short", acks(func(b []byte) []byte { return b[:len(b)-1] }), nil,
			exitFine, "3,999, all in the journal"},
		{"no log of acknowledgements", acks(func([]byte) []byte { return nil }), nil, exitFine,
			"0, all in the journal"},
		{"an acknowledgement of something else", acks(func(b []byte) []byte { b[20] ^= 1; return b }), nil,
			exitDamage, "order 0 was acknowledged as"},
		{"an acknowledgement too many", acks(func(b []byte) []byte { return append(b, b[:ackSize]...) }), nil,
			exitDamage, "4001 orders were acknowledged, and the journal has 4000"},
		{"a fill at another price", first(func(f *shapes.Fill) { f.Px++ }), nil, exitDamage,
			"record 0 of fills has px"},
		{"a fill of another size", first(func(f *shapes.Fill) { f.Qty++ }), nil, exitDamage,
			"record 0 of fills has qty"},
		{"a fill that no order makes", first(func(f *shapes.Fill) { f.Taker = 3999 }), nil,
			exitDamage, "record 0 of fills has taker 3999"},
		{"a fill that is there twice", func(t *testing.T, dir string) {
			rewriteFills(t, dir, func(f []shapes.Fill) []shapes.Fill { return append(f, f[0]) })
		}, nil, exitDamage, "no input makes records"},
		{"no journal of orders", func(t *testing.T, dir string) {
			if err := os.RemoveAll(filepath.Join(dir, "orders")); err != nil {
				t.Fatal(err)
			}
		}, nil, exitDamage, "another input stream"},
		{"another seed", nil, []string{"--seed", "6"}, exitFailed, "another input, seed or flow"},
		{"a shorter day", nil, []string{"--orders", "3999"}, exitFailed, "give --orders as before"},
		{"another kind of input", nil, []string{"--date", "2026-01-06"}, exitFailed, "another input, seed or flow"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			dir, _ := kept(t)
			if tc.change != nil {
				tc.change(t, dir)
			}
			out := program(t, tc.code, append(small(dir), tc.args...)...)
			if !strings.Contains(out, tc.want) {
				t.Errorf("no %q in\n%s", tc.want, out)
			}
		})
	}
}

// TestLockedOut: a second exchange in the same directory is refused.
func TestLockedOut(t *testing.T) {
	dir, _ := kept(t)
	j, err := openJournals(t.Context(), dir, flow.GeneratorScale, false)
	if err != nil {
		t.Fatal(err)
	}
	defer j.db.Close()
	if out := program(t, exitFailed, small(dir)...); !strings.Contains(out, "locked") {
		t.Errorf("it says\n%s", out)
	}
}

// TestDamagedJournal: a changed bit in a sealed file ends with the exit code for
// damage, and with the file's name.
func TestDamagedJournal(t *testing.T) {
	dir, _ := kept(t)
	path := filepath.Join(dir, "orders", "00000000000000000000.seg")
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b[1000] ^= 4
	if err := os.WriteFile(path, b, 0o640); err != nil {
		t.Fatal(err)
	}
	if out := program(t, exitDamage, small(dir)...); !strings.Contains(out, filepath.Base(path)) {
		t.Errorf("it says\n%s", out)
	}
}

func TestNewDayKeepsOtherFiles(t *testing.T) {
	for _, name := range []string{"snapshots", "books"} {
		dir := t.TempDir()
		mine := filepath.Join(dir, name, "mine")
		if err := os.MkdirAll(mine, 0o750); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the first attempt must not make the directory look like a day's
			program(t, exitFailed, small(dir)...)
		}
		if _, err := os.Stat(mine); err != nil {
			t.Error(err)
		}
	}
}
