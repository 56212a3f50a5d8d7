package python

import (
	"os/exec"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// appendTwice prints the outcome of two appends in turn.
const appendTwice = `
import sys, ledger
host, port = sys.argv[1].split(":")
try:
    s = ledger.Stream(host, int(port), "", "a", schema=sys.argv[2])
except ValueError:
    print("schema")
    sys.exit()
for n in 1, 2:
    try:
        s.append([(n, n)])
        print("ok")
    except ledger.Refused as e:
        print(("unknown:" if e.unknown else "refused:") + str(e.code))
`

func TestPythonOutcomes(t *testing.T) {
	longtest.SlowSequential(t)
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed")
	}
	type steps = []wiretest.Step
	for _, c := range []struct {
		schema string
		steps  steps
		want   string
	}{
		{"ns id:u64:2", nil, "schema"},
		{"ns id:u64", steps{{Err: wire.ErrAccess}}, "refused:4 ok"},
		{"ns id:u64", steps{{Disconnect: true}, {}, {Err: wire.ErrAccess}}, "ok refused:4"},
		{"ns id:u64", steps{{Disconnect: true}, {Err: wire.ErrAccess}}, "unknown:4 unknown:4"},
		{"ns id:u64", steps{{Err: wire.ErrFateUnknown}, {Err: wire.ErrNotLeader}}, "unknown:16 ok"},
		{"ns id:u64", steps{{Err: stream.ErrProducerWindow}}, "unknown:46 unknown:46"},
		{"ns id:u64", steps{{Disconnect: true, NewStream: true}}, "unknown:15 unknown:15"},
		{"ns id:u64", steps{{Disconnect: true, NewCluster: true}}, "unknown:15 unknown:15"},
	} {
		out, err := exec.CommandContext(t.Context(), python, "-B", "-c", appendTwice,
			wiretest.Serve(t, c.steps...), c.schema).CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v; want %q", c.steps, got, err, c.want)
		}
	}
}

// runCalls prints the outcome of each method named on the command line.
const runCalls = `
import sys, ledger
host, port = sys.argv[1].split(":")
s = ledger.Stream(host, int(port), "", "a")
calls = {"submit": lambda: s.submit([(1, 1)]), "append": lambda: s.append([(1, 1)]),
         "flush": s.flush, "read": lambda: list(s.read())}
for name in sys.argv[2].split():
    try:
        calls[name]()
        print("ok")
    except ledger.Refused as e:
        print("unknown" if e.unknown else "refused")
`

func TestPythonPipelinedOutcomes(t *testing.T) {
	longtest.SlowSequential(t)
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("python3 is not installed")
	}
	for _, c := range []struct {
		steps       []wiretest.Step
		calls, want string
	}{
		{[]wiretest.Step{{Disconnect: true}, {Err: wire.ErrAccess}}, "submit flush flush read", "ok unknown unknown ok"},
		{[]wiretest.Step{{Err: stream.ErrBusy}, {Err: wire.ErrAborted}}, "submit append flush", "ok unknown ok"},
	} {
		out, err := exec.CommandContext(t.Context(), python, "-B", "-c", runCalls,
			wiretest.Serve(t, c.steps...), c.calls).CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.calls, got, err, c.want)
		}
	}
}
