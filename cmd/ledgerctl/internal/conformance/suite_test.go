package conformance

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

// An operation is one row of the suite. Each front end performs it, and check judges the result.
type operation struct {
	name           string
	group          string // the row of the support table
	changes        bool   // check also applies the change to the model
	last           bool   // the model does not describe the stream afterwards
	plainOnly      bool   // the records do not matter
	needsIDs       bool   // the row runs only where the stream has ID fields
	cli, http, api action // nil: the front end does not offer the operation
	python         action // nil: withoutPython has the reason
	check          func(*cell, result)
}

type action func(*cell) result

// A result is what a front end returned.
type result struct {
	table
	gaps    []gap
	allGaps bool // gaps includes a dropped prefix even if the request did not ask for it
	err     error
}

// A cell is one operation on one fixture.
type cell struct {
	*testing.T
	*fixture
}

var frontEnds = []struct {
	name   string
	served bool // it needs a server
	action func(operation) action
}{
	{"http", true, func(o operation) action { return o.http }},
	{"go", false, func(o operation) action { return o.api }},
	{"cli", false, func(o operation) action { return o.cli }},
	{"python", true, func(o operation) action { return o.python }},
}

func operations() []operation {
	return slices.Concat(reads, queries, expressions, trading, recordQueries, idReads, idQueries, fileCommands, changes,
		settings, schemaChanges, compactions, imports, idChanges, idStreams, executions, evidenceOperations, removal)
}

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
}

func TestConformance(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	// The full tier has each kind of data at each location: this one in the set, the others in the stream.
	fullSet := map[string]string{directory: tiered, served: plain, readOnly: tiered, replicated: gapped}
	// It gives IDs to these fixtures, and none to the others.
	fullIDs := map[string]string{directory: tiered, readOnly: gapped, replicated: plain}
	// The race detector has one of those fixtures at each location, and the short tier only the server's.
	shortData := map[string]string{directory: plain, served: tiered, readOnly: gapped, replicated: gapped}
	for _, location := range locations {
		for _, s := range []site{{location, false}, {location, true}} {
			t.Run(s.name(), func(t *testing.T) {
				t.Parallel()
				for _, data := range []string{plain, tiered, gapped} {
					for _, hasIDs := range []bool{false, true} {
						inFull := s.set == (data == fullSet[location]) && hasIDs == (data == fullIDs[location])
						if s == (site{served, false}) && data == plain && hasIDs {
							inFull = true // one more, so that every location has IDs
						}
						t.Run(data+map[bool]string{true: "-ids"}[hasIDs], func(t *testing.T) {
							if !inFull {
								longtest.Only(t)
							}
							if data != shortData[location] {
								longtest.MoreCases(t)
							}
							if location != served {
								longtest.Slow(t)
							}
							runCells(t, s, data, hasIDs)
						})
					}
				}
			})
		}
	}
}

// runCells shares one fixture between cells, and replaces it when its contents are unknown.
func runCells(parent *testing.T, s site, data string, hasIDs bool) {
	var f *fixture
	defer func() { f.close(parent) }()
	run := func(t *testing.T, o operation, do action) {
		if f == nil {
			f = &fixture{site: s, data: data, hasIDs: hasIDs, base: parent.TempDir()}
			(&cell{t, f}).start()
		}
		if !f.ready {
			t.Fatal("the site did not start; see its first cell")
		}
		reason := s.refusal(o.group)
		defer func() {
			if o.changes && t.Failed() || o.last && reason == "" {
				f.close(t)
				f = nil
			}
		}()
		c := &cell{t, f}
		if reason == "" {
			o.check(c, do(c))
			return
		}
		c.refused(do(c), reason)
		if o.changes {
			c.holdsModel()
		}
	}
	for _, front := range frontEnds {
		if front.served && s.location == directory {
			continue
		}
		parent.Run(front.name, func(t *testing.T) {
			for _, o := range operations() {
				if do := front.action(o); do != nil && (!o.plainOnly || data == plain) && (!o.needsIDs || hasIDs) {
					t.Run(o.name, func(t *testing.T) { run(t, o, do) })
				}
			}
		})
	}
}

func (c *cell) ok(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cell) refused(r result, reason string) {
	c.Helper()
	if r.err == nil || !strings.Contains(r.err.Error(), reason) {
		c.Fatalf("got error %v, want a refusal with %q", r.err, reason)
	}
}

// equal compares the columns that want has. A partition column must come first.
func (c *cell) equal(r result, want table) {
	c.Helper()
	c.ok(r.err)
	if want.columns[0] == "partition" && slices.Index(r.columns, "partition") > 0 {
		c.Errorf("partition is not the first of %v", r.columns)
	}
	got, rows := r.lines(want.columns), want.lines(want.columns)
	for i := range min(len(got), len(rows)) {
		if got[i] != rows[i] {
			c.Fatalf("row %d of %v:\n got %s (%d rows)\nwant %s (%d rows)",
				i, want.columns, got[i], len(got), rows[i], len(rows))
		}
	}
	if len(got) != len(rows) {
		c.Fatalf("got %d rows, want %d", len(got), len(rows))
	}
}

// namesGaps requires the model's interior gaps, and its dropped prefixes if prefix is set.
func (c *cell) namesGaps(r result, prefix bool) {
	c.Helper()
	got, want := sortGaps(r.gaps), sortGaps(c.model.gaps(prefix || r.allGaps))
	if !slices.Equal(got, want) {
		c.Errorf("got gaps %v, want %v", got, want)
	}
}

// holdsModel also reads with Python where it can, so that the client meets the result of every change.
func (c *cell) holdsModel() {
	c.Helper()
	want := recordTable(c.model.live(), c.set)
	c.equal(c.command("dump $S $FRESH"), want)
	if c.hasPython() {
		c.equal(c.python("stream().read(on_gap=gap)"), want)
	}
}
