package conformance

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// withoutPython matches the names of the rows that have no Python action, and says why. The Python client still
// reads the stream after such a row if its check calls holdsModel.
var withoutPython = []struct{ rows, reason string }{
	{`dump-reverse|follow-candles|consumers-.*`, "the client has no such request"},
	{`consume-exclusive`, "the client has no loop that commits, and locks no name"},
	{`follow-spin`, "the client reads from a server, which can spin itself"},
	{`append-producer`, "the client numbers the batches of the row append itself"},
	{`query-(csv|jsonl|csv-skip)`, "these are formats of HTTP"},
	{`refused-gap`, "the rows positions, book and lifecycle show that refusal"},
	{`export|import.*|backup|migrate|repair|inspect|tier`, "these work on files"},
	{`stat|segments|verify|retain.*|seal|create.*|alter.*|rm`, "the client does not administer streams"},
	{`ids-(files|refused-settings|migrate|import-dedupe)`, "these work on files or administer streams"},
	{`evidence-(sign|prove)`, "the client has no keys or proofs; it appends and reads within these rows"},
}

// pythonWording gives the errors that the client words itself the wording of the other front ends.
var pythonWording = strings.NewReplacer("numbers needs one partition", "numbers of one partition",
	"are missing", "are gone")

func TestPythonCoverage(t *testing.T) {
	excused := map[string]bool{}
	for _, entry := range withoutPython {
		pattern := regexp.MustCompile("^(" + entry.rows + ")$")
		rows := filter(operations(), func(o operation) bool { return pattern.MatchString(o.name) })
		if len(rows) == 0 {
			t.Errorf("%s matches no row", entry.rows)
		}
		for _, o := range rows {
			excused[o.name] = true
		}
	}
	for _, o := range operations() {
		if (o.python == nil) != excused[o.name] {
			t.Errorf("the row %s needs either a Python action or an entry in withoutPython", o.name)
		}
	}
}

const pythonSource = "../../../../python/src"

// findPython returns the interpreter that PYTHON names, or python3.
var findPython = sync.OnceValues(func() (string, error) {
	if testing.Short() {
		return "", errors.New("tier: make test-all runs Python")
	}
	name := cmp.Or(os.Getenv("PYTHON"), "python3")
	const check = "import sys; print(sys.executable); sys.exit(sys.version_info < (3, 15))"
	out, err := exec.CommandContext(context.Background(), name, "-c", check).Output()
	if err != nil {
		return "", fmt.Errorf("%s is missing or older than 3.15: %w", name, err)
	}
	return strings.TrimSpace(string(out)), nil
})

// An interpreter runs testdata/driver.py for one fixture, because starting Python takes longer than a cell.
type interpreter struct {
	requests  io.Writer
	responses *json.Decoder
	stderr    output
	kill      func()
}

// hasPython reports whether a cell of another front end can also use the Python client.
func (c *cell) hasPython() bool {
	_, err := findPython()
	return err == nil && c.location != directory
}

func (c *cell) startPython() *interpreter {
	program, err := findPython()
	if err != nil {
		c.Skip(err)
	}
	const driver = "testdata/driver.py"
	sources, err := filepath.Glob(pythonSource + "/ledger_client/*.py")
	c.ok(err)
	for _, path := range append(sources, driver) { // a change to one of them invalidates cached results
		_, err := os.Stat(path)
		c.ok(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &interpreter{kill: cancel}
	cmd := exec.CommandContext(ctx, program, "-B", driver, strings.TrimPrefix(c.root, "ledger://"), token)
	cmd.Env, cmd.Stderr = append(os.Environ(), "PYTHONPATH="+pythonSource), &p.stderr
	p.requests, err = cmd.StdinPipe()
	c.ok(err)
	stdout, err := cmd.StdoutPipe()
	c.ok(err)
	p.responses = json.NewDecoder(stdout)
	c.ok(cmd.Start())
	c.stops = append(c.stops, func() error {
		cancel()
		_ = cmd.Wait() // it reports the kill
		return nil
	})
	return p
}

// python evaluates an expression in testdata/driver.py.
func (c *cell) python(expression string) (r result) {
	c.Helper()
	if c.interpreter == nil {
		c.interpreter = c.startPython()
	}
	p := c.interpreter
	c.Log("python", expression)
	timeout := time.AfterFunc(patience, p.kill)
	defer timeout.Stop()
	var response struct {
		Rows        []row
		Gaps        [][2]int
		Error, Skip string
	}
	err := json.NewEncoder(p.requests).Encode(c.expand(expression))
	if err == nil {
		err = p.responses.Decode(&response)
	}
	if err != nil {
		c.interpreter = nil
		c.Fatalf("%v: %s", err, p.stderr.text())
	}
	if response.Skip != "" {
		c.Skip(response.Skip)
	}
	if response.Error != "" {
		r.err = errors.New(pythonWording.Replace(response.Error))
	}
	r.rows = response.Rows
	for _, g := range response.Gaps {
		r.gaps = append(r.gaps, gap{g[0], g[1]})
	}
	return r
}

func inPython(expression string) action {
	return func(c *cell) result { return c.python(expression) }
}

// askPython is ask for Python.
func askPython(name, encoded string) action { return askPythonWith(name, arguments(encoded)) }

func askPythonWith(name string, args map[string]string) action {
	return func(c *cell) result {
		object, err := json.Marshal(args)
		c.ok(err)
		onGap := "None"
		if c.skipsGaps(name) || args["partial"] != "" {
			onGap = "gap"
		}
		return c.python(fmt.Sprintf("stream().query(%q, on_gap=%s, **%s)", name, onGap, object))
	}
}

func getInPython(c *cell) result {
	seq := c.onePartition()[5].seq
	return c.python(fmt.Sprintf("stream('s$PART').read(%d, %d)", seq, seq+1))
}

func (c *cell) appendInPython(rs []record) result {
	return c.python(fmt.Sprintf("append_csv(%q)", input(rs)))
}

func followInPython(c *cell) result {
	c.ok(c.python("islice(tail := stream().tail(last=0), 0)").err)
	c.publish()
	return c.python("islice(tail, 1)")
}

// compactInPython reads a compacted stream in every way that the client has.
func (c *cell) compactInPython() result {
	c.ok(c.python("()").err) // skips without Python
	const name = "by-python"
	if r := c.createOpen(name, "1ns"); r.err != nil {
		return r
	}
	c.expire(name)
	all := c.must("dump $ROOT/" + name + " $FRESH --columns seq,order,qty")
	c.ok(c.python("islice((s := stream('" + name + "')).read(), 0)").err)
	reads := []string{"s.read()", "pages(s, 3)", "s.read(last=1000)", "s.read(since=0)", "s.tail(idle_timeout=0)",
		"consume(s, 'all')"}
	if !c.set {
		reads = append(reads, "s.read(0)", "s.read(0, 1000)")
	}
	for _, read := range reads {
		c.equal(c.python(read), all.table)
	}
	c.replays(c.python("s.query('latest', by='order')"), updates)
	if !c.set {
		some := table{all.columns, filter(all.rows, func(r row) bool { return c.number(r["seq"]) < 9 })}
		some.rows = slices.Delete(some.rows, 0, 1)
		c.equal(c.python("s.read(2, 9)"), some)
		c.refused(c.python("s.read(2)"), "CompactedError")
	}

	c.ok(c.python("islice(reader := s.read(), 3)").err)
	c.appendUpdates(name, updates, 2*updates)
	c.expire(name)
	c.refused(c.python("s.read(resume=reader.cursor)"), "CompactedError")
	c.refused(c.python("s.tail(resume=reader.cursor)"), "CompactedError")
	c.Run("arrow", func(t *testing.T) { // it may skip
		c := &cell{t, c.fixture}
		c.replays(c.python("arrow(s.read())"), 2*updates)
		c.replays(c.python("arrow(s.tail(idle_timeout=0), batches=True)"), 2*updates)
	})
	return result{}
}

// consumeOpenInPython is a consumeOpen. It commits within the base file.
func (c *cell) consumeOpenInPython(stream, consumer string, how progress) result {
	arguments := map[progress]string{uncommitted: "3, commit=False", partly: "3", toTheEnd: "None"}[how]
	return c.python(fmt.Sprintf("consume(stream(%q), %q, %s)", stream, consumer, arguments))
}
