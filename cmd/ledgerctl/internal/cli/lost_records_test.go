package cli

import (
	"errors"
	"os"
	"strings"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// loseSegment makes the stream s with 40 records of the quantity 10, and lets a repair give up one segment of 4.
func loseSegment(t *testing.T, file string) {
	t.Helper()
	t.Chdir(t.TempDir())
	succeeds(t, "create s --field qty:u32 --capacity 4")
	appendInTurn(t, "s --batch 4", "qty"+strings.Repeat(" 10", 40))
	succeeds(t, "seal s")
	writeInput(t, "s/"+file, "garbage")
	succeeds(t, "repair s --apply")
}

func isIncomplete(t *testing.T, line, cause string) (output string) {
	t.Helper()
	code, out, errs := command(t, strings.Fields(line)...)
	if code != exitIncomplete || !strings.Contains(errs, cause) {
		t.Errorf("%s: exit code %d, %q; want 5 and %q", line, code, errs, cause)
	}
	return out
}

func TestLostRecordsFailEveryRead(t *testing.T) {
	for _, file := range []string{"00000000000000000000.seg", "00000000000000000004.seg"} {
		loseSegment(t, file)
		for _, line := range []string{"query s -s sum(qty)", "query s --since 2026-10-12", "export s -o out.csv",
			"gaps s --field qty", "candles s --every 1d --price qty"} {
			if out := isIncomplete(t, line, "gone: repair"); out != "" {
				t.Errorf("%s prints %q", line, out)
			}
		}
		if _, err := os.Stat("out.csv"); err == nil {
			t.Error("a failed export has left its file")
		}
		isIncomplete(t, "dump s", "gone: repair")
		isIncomplete(t, "dump s --reverse", "gone: repair")
		isIncomplete(t, "tail s -n 40", "gone: repair")
		hasRows(t, "query s -s sum(qty) --partial", "sum(qty)", "360")
		hasRows(t, "query s -s sum(qty) --from 8", "sum(qty)", "320")
		hasRows(t, "query s --since 2200-01-01", "count", "0") // the loss was earlier
		hasRows(t, "tail s -n 1", "seq", "39")
		if rows := picked(t, "dump s --partial", "seq"); len(rows) != 36 {
			t.Errorf("dump --partial has the records %v", rows)
		}

		succeeds(t, "retain s --before-seq 40 --yes")
		appendInTurn(t, "s", "qty 7")
		hasRows(t, "query s -s last(qty)", "last(qty)", "7") // retention has passed the loss
	}
}

func TestNewConsumerIsToldOfALostStart(t *testing.T) {
	loseSegment(t, "00000000000000000000.seg")
	db, err := local.Open(".", local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	s, err := db.Open(t.Context(), "s", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for name, start := range map[string]store.Start{"oldest": {}, "since": {Since: new(int64(1))}} {
		for _, err := range s.Consume(t.Context(), name, store.ConsumeOptions{Start: start}) {
			if !errors.Is(err, stream.ErrDropped) {
				t.Errorf("the consumer %s begins with %v", name, err)
			}
			break
		}
	}
	for name, start := range map[string]stream.Start{"engine": stream.FromOldest(), "time": stream.FromTime(1)} {
		for _, err := range stream.Consume(t.Context(), "s", name, stream.ConsumeOptions{Start: start}) {
			if !errors.Is(err, stream.ErrDropped) {
				t.Errorf("the consumer %s begins with %v", name, err)
			}
			break
		}
	}
}
