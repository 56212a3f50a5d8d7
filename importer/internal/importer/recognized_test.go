package importer

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// knownRows returns 600 rows from an hour on. Some go back in time, are repeated, or have no quantity.
func knownRows(start string) string {
	rows, at := "", must(time.Parse(time.DateTime, start))
	for n := range 600 {
		if n%50 == 49 {
			n -= 3
		}
		rows += fmt.Sprintf("%s,%d,S%d,%d.5,%d,\n", at.Add(time.Duration(n)*time.Second).Format(time.DateTime), n, n%3, 10+n, n%7)
	}
	return rows
}

// A repetition is a file that is imported, and then once more with a new one.
type repetition struct {
	name         string
	rows         string                 // after those of knownRows
	text         func(string) string    // changes the whole file; may be nil
	both, second func(*source.Settings) // may be nil
	between      func(*stream.Stream)   // may be nil
	isRecognized bool                   // the last row is not parsed
}

// outcome returns all that the second import shows. spoil damages the last row once the file is recognized.
func (c repetition) outcome(t *testing.T, recognizes, spoil bool) string {
	const header = "time,id,sym,px,qty,ref\n"
	root := t.TempDir()
	dir, known, added := filepath.Join(root, "s"), filepath.Join(root, "known.csv"), filepath.Join(root, "new.csv")
	content := header + knownRows("2026-10-31 09:00:00") + c.rows + "2026-11-02 09:00:00,900,S1,12.5,1,\n"
	if c.text != nil {
		content = c.text(content)
	}
	must(0, os.WriteFile(known, []byte(content), 0o600))
	must(0, os.WriteFile(added, []byte(header+"2026-11-01 09:00:00,5,S2,3.5,0,\n"), 0o600))
	s := source.Settings{Preset: "csv", TimeColumn: "time", Maps: []string{"id=id", "sym=sym:text", "px=px:2", "qty=qty"},
		Values: spelling{Zone: "America/New_York"}}
	if c.both != nil {
		c.both(&s)
	}
	o := must(Resolve(&s, []string{known}, nil))
	o.Dir, o.Rejects, o.Stream = dir, io.Discard, stream.Options{Durability: stream.Os, Capacity: 128}
	must(Import(t.Context(), o))
	if c.between != nil {
		w := must(stream.Open(dir, stream.OpenOptions{}))
		c.between(w)
		must(0, w.Close())
	}
	if c.second != nil {
		c.second(&s)
	}
	var notes strings.Builder
	o = must(Resolve(&s, []string{known, added}, nil))
	o.Dir, o.Note = dir, func(format string, a ...any) { fmt.Fprintf(&notes, format+"\n", a...) }
	if recognizes {
		db := store.New(host.New("", tiering.Buckets{}, host.Options{}))
		o.Recognized = Recognize(t.Context(), db, dir, o.Paths)
		must(0, db.Close())
	}
	if spoil {
		must(0, os.WriteFile(known, []byte(strings.Replace(content, ",900,", ",900,,", 1)), 0o600))
	}
	r, err := Import(t.Context(), o)
	return strings.ReplaceAll(fmt.Sprintf("%+v\n%v\n%s", r, err, &notes), root, "")
}

func TestRecognizedFilesGiveTheSameResult(t *testing.T) {
	const late = "2026-10-31 12:00:00,800,"
	replace := func(from, to string) func(string) string {
		return func(text string) string { return strings.ReplaceAll(text, from, to) }
	}
	maps := func(more ...string) func(*source.Settings) {
		return func(s *source.Settings) { s.Maps = append(s.Maps, more...) }
	}
	for _, c := range []repetition{
		{name: "plain", isRecognized: true},
		{name: "key", both: func(s *source.Settings) { s.Key = []string{"id"} }, isRecognized: true},
		{name: "CRLF", text: replace("\n", "\r\n"), isRecognized: true},
		{name: "title and mark", text: func(text string) string { return "\ufeffTrades\n\n" + text }, isRecognized: true},
		{name: "no last line end", text: strings.TrimSpace, isRecognized: true},
		{name: "idle filter", both: func(s *source.Settings) { s.Skip = []string{"sym=X"} }, isRecognized: true},
		{name: "skipped row", rows: late + "X,1,1,\n", both: func(s *source.Settings) { s.Skip = []string{"sym=X"} }},
		{name: "rejected row", rows: late + "S1,ten,1,\n"},
		{name: "rejected row after CR", rows: late + "S1,1,1,\r" + late + "S1,ten,1,\n"},
		{name: "two lines", rows: late + "S1,1,1,\"a\nb\"\n"},
		{name: "decomposed", rows: late + "e\u0301,1,1,\n"},
		{name: "rounded", rows: late + "S1,1.234,1,\n", both: func(s *source.Settings) { s.Values.Round = true }},
		{name: "quotient", rows: late + "S1,1,3,\n", both: maps("unit=qty:per=px:2")},
		{name: "late ID", rows: late + "S1,1,1,A\n", both: maps("ref=ref:char8")},
		{name: "other mapping", second: func(s *source.Settings) { s.Maps[3] = "qty=id" }},
		{name: "tick", rows: late + "S1,1.25,1,\n", second: func(s *source.Settings) { s.Ticks = []string{"S1=0.5"} }},
		{name: "fold", rows: "2026-11-01 01:30:00,800,S1,1,1,\n",
			both:   func(s *source.Settings) { s.Values.Fold = "later" },
			second: func(s *source.Settings) { s.Values.Fold = "" }},
		{name: "retention", between: func(s *stream.Stream) { must(s.Retain(retention.Policy{BeforeSeq: 300}, false)) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			want := c.outcome(t, false, false)
			if got := c.outcome(t, true, c.isRecognized); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}
