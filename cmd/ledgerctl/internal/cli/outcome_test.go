package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func TestReportedOutcome(t *testing.T) {
	const appending, importing = "append URL --batch 1024", "import URL in.csv --preset csv --time-column ts --map id=id"
	type steps = []wiretest.Step
	lost, denied := wiretest.Step{Disconnect: true}, wiretest.Step{Err: wire.ErrAccess}
	w := newWorkspace(t)
	w.write("in.csv", []byte("ts,id\n"+strings.Repeat("2026-01-01T00:00:00Z,7\n", 1030)))
	for _, c := range []struct {
		line  string
		steps steps
		want  string
	}{
		{appending, nil, "\n100,1030\n"}, // other clients' records are not counted
		{appending, steps{denied}, "nothing was appended"},
		{appending, steps{{}, denied}, "appended before the error: 1024 records, the last from line 1025"},
		{appending, steps{lost, denied}, "outcome unknown: lines 2 to 1025 may have been appended"},
		{appending, steps{{}, lost, denied}, "lines 1026 to 1031 may have been appended, after 1024 records"},
		{appending, steps{{Err: stream.ErrProducerWindow}}, "outcome unknown"},
		{importing, steps{{Disconnect: true, NewStream: true}}, "outcome unknown"},
		{importing, steps{{}, lost, denied}, "outcome unknown: 1024 records acknowledged"},
		{importing, steps{{}, denied}, "appended before the error: 1024 records"},
	} {
		in, err := os.Open("in.csv")
		w.check(err)
		var out bytes.Buffer
		line := strings.Replace(c.line, "URL", "ledger://"+wiretest.Serve(t, c.steps...)+"/a", 1)
		code := (&app{in: in, out: newOutput(&out), errs: &out}).run(t.Context(), strings.Fields(line))
		w.check(in.Close())
		if !strings.Contains(out.String(), c.want) || (code == 0) != (c.steps == nil) {
			t.Errorf("%s with %+v: exit code %d, %q; want %q", c.line, c.steps, code, &out, c.want)
		}
	}
}

// failingSink fails every append.
type failingSink struct {
	sink
	err error
}

func (s failingSink) Describe(context.Context) ([]store.Description, error) { return nil, s.err }

func (s failingSink) AppendGuarded(context.Context, codeguard.Rows, stream.AppendOptions) ([]store.Appended, error) {
	return nil, s.err
}

func TestOutcomeAfterSignalOrDiskFailure(t *testing.T) {
	for _, failure := range []error{errors.Join(wire.ErrFateUnknown, context.Canceled), stream.ErrPoisoned,
		errors.Join(stream.ErrNoSpace, store.ErrPartial)} {
		var out bytes.Buffer
		a := &app{out: newOutput(&out), errs: &out, began: true}
		p := newAppender(a, failingSink{err: failure}, &appendFlags{})
		a.exit(nil, p.finish(t.Context(), p.append(t.Context(), codeguard.Rows{}, []int{2, 3})))
		got := out.String()
		if !strings.Contains(got, "lines 2 to 3 may have been appended") || strings.Contains(got, "run it again") {
			t.Errorf("%v: %s", failure, got)
		}
	}
}

// TestStagedImportOfBadRow: rows that reached only the temporary stream are not reported as appended.
func TestStagedImportOfBadRow(t *testing.T) {
	w := newWorkspace(t)
	w.run("create parts --field id:u64 --capacity 1024 --partitions 2 --key id")
	for _, target := range []string{"ledger://" + wiretest.Serve(t) + "/a", "parts"} {
		in, pipe, err := os.Pipe()
		w.check(err)
		_, err = pipe.WriteString("ts,id\n2026-01-01T00:00:00Z,7\nx,y\n")
		w.check(errors.Join(err, pipe.Close()))
		var out bytes.Buffer
		line := "import " + target + " - --preset csv --time-column ts --map id=id"
		code := (&app{in: in, out: newOutput(&out), errs: &out}).run(t.Context(), strings.Fields(line))
		w.check(in.Close())
		if code == 0 || !strings.Contains(out.String(), "nothing was appended") {
			t.Errorf("%s: exit code %d, %q", target, code, &out)
		}
	}
}
