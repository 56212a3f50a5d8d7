//go:build unix

package python

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// runCalls prints the outcome of each method named on the command line, and then the last batch number.
const runCalls = `
import sys, ledger_client
p = ledger_client.connect(sys.argv[1]).stream("a").producer()
for name in sys.argv[2].split():
    try:
        p.flush() if name == "flush" else getattr(p, name)([(1, 1)])
        print("ok")
    except ledger_client.LedgerError as e:
        print(type(e).__name__.removesuffix("Error"))
print(p.last_batch)
`

// TestOutcomes checks that a batch that may have been appended is never reported as refused, and that its number
// is never reused.
func TestOutcomes(t *testing.T) {
	longtest.SlowSequential(t)
	require(t)
	type steps = []wiretest.Step
	const twice, unknown = "append append", "OutcomeUnknown OutcomeUnknown 0"
	for _, c := range []struct {
		steps       steps
		calls, want string
	}{
		{steps{{Err: wire.ErrAccess}}, twice, "Access ok 1"},
		{steps{{Err: wire.ErrShutdown}, {Err: wire.ErrFateUnknown}, {Err: stream.ErrBusy}}, twice, "ok ok 2"},
		{steps{{Err: &wire.LeaderError{}}, {}, {Err: &wire.LeaderError{Service: "other"}}}, twice, "ok NotLeader 1"},
		{steps{{Disconnect: true}, {Err: wire.ErrAccess}}, twice, unknown},
		{steps{{Disconnect: true}, {Err: stream.ErrSeqMismatch}}, twice, "Server ok 1"},
		{steps{{Disconnect: true}, {Err: wire.ErrFenced}}, twice, "OutcomeUnknown Fenced 0"},
		{steps{{Err: stream.ErrProducerWindow}}, twice, unknown},
		{steps{{Disconnect: true, NewStream: true}}, twice, unknown},
		{steps{{Disconnect: true, NewCluster: true}}, "append flush", unknown},
		{steps{{Err: stream.ErrBusy}, {Err: wire.ErrAborted}}, "submit append flush", "ok Aborted ok 0"},
	} {
		out, err := python(t, ".", []string{"PYTHONPATH=src"}, "-c", runCalls, wiretest.Serve(t, c.steps...), c.calls)
		if got := strings.Join(strings.Fields(out), " "); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v; want %q", c.steps, got, err, c.want)
		}
	}
}
