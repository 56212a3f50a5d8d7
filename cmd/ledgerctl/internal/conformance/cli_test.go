package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/ledger/cmd/ledgerctl/internal/cli"
)

// An output collects text and signals each write.
type output struct {
	mu      sync.Mutex
	b       strings.Builder
	written chan struct{}
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	select {
	case o.written <- struct{}{}:
	default:
	}
	return o.b.Write(b)
}

func (o *output) text() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

// A process is a command that runs in a goroutine.
type process struct {
	stdout, stderr output
	cancel         func()
	done           chan struct{}
	err            error
}

// expand replaces the variables in one argument.
func (f *fixture) expand(word string) string {
	values := map[string]string{"S": f.stream(), "DIR": f.dir(), "ROOT": f.root, "TMP": f.base, "BUCKET": f.bucket(),
		"SPACE": " ",
		"REF":   filepath.Join(f.base, fmt.Sprint("reference-", len(f.model.records), "-", len(f.model.live())))}
	if f.location == replicated {
		values["FRESH"] = "--max-staleness=0"
	}
	if f.set {
		values["PART"], values["ID"] = "@1", "1:"
	}
	return os.Expand(word, func(name string) string { return values[name] })
}

// skipsGaps reports whether the suite asks a read for a partial result. The operation "refused-gap" shows the default.
func (c *cell) skipsGaps(read string) bool {
	reads := []string{"dump", "tail", "export", "records", "query", "candles", "bars", "levels", "gaps"}
	return c.data == gapped && slices.Contains(reads, read)
}

func (c *cell) spawn(stdin, line string) *process {
	var args []string
	for word := range strings.FieldsSeq(line) {
		if word = c.expand(word); word != "" {
			args = append(args, word)
		}
	}
	if c.skipsGaps(args[0]) && !slices.Contains(args, "--latest-by") {
		args = append(args, "--partial")
	}
	in, err := os.Open(stdin)
	c.ok(err)
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{cancel: cancel, done: make(chan struct{})}
	p.stdout.written, p.stderr.written = make(chan struct{}, 1), make(chan struct{}, 1)
	c.Log("ledgerctl", line)
	go func() {
		defer close(p.done)
		if code := cli.Run(ctx, args, in, &p.stdout, &p.stderr); code != 0 {
			p.err = fmt.Errorf("exit code %d: %s", code, p.stderr.text())
		}
		p.err = errors.Join(p.err, in.Close())
	}()
	return p
}

func (p *process) stop() error {
	p.cancel()
	<-p.done
	return p.err
}

func (p *process) await(o *output, ready func(string) bool) error {
	timeout := time.After(patience)
	for !ready(o.text()) {
		select {
		case <-o.written:
		case <-p.done:
			return errors.Join(errors.New("the command ended early"), p.err)
		case <-timeout:
			return fmt.Errorf("timed out with output %q", o.text())
		}
	}
	return nil
}

var gapNote = regexp.MustCompile(`records \[(\d+), (\d+)\) are gone`)

func (c *cell) number(text string) int {
	c.Helper()
	n, err := strconv.Atoi(text)
	c.ok(err)
	return n
}

func (c *cell) findGaps(pattern *regexp.Regexp, text string) (gaps []gap) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		gaps = append(gaps, gap{c.number(m[1]), c.number(m[2])})
	}
	return gaps
}

func (c *cell) finish(p *process) result {
	defer p.cancel()
	defer time.AfterFunc(patience, p.cancel).Stop()
	<-p.done
	t, err := parseCSV(p.stdout.text())
	return result{table: t, gaps: c.findGaps(gapNote, p.stderr.text()), err: cmp.Or(p.err, err)}
}

func (c *cell) write(name, text string) string {
	path := filepath.Join(c.base, name)
	c.ok(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (c *cell) command(line string) result    { return c.finish(c.spawn(os.DevNull, line)) }
func (c *cell) pipe(text, line string) result { return c.finish(c.spawn(c.write("stdin", text), line)) }

func (c *cell) must(line string) result {
	c.Helper()
	r := c.command(line)
	c.ok(r.err)
	return r
}

func command(line string) action { return func(c *cell) result { return c.command(line) } }

// publish appends one record for a follower. A read-only server's writer uses the directory.
func (c *cell) publish() {
	target := "$S"
	if c.location == readOnly {
		target = "$DIR"
	}
	c.add(target, c.model.upcoming(1))
}

// follow waits for the given number of rows, publishes a record and waits for one more row.
func (c *cell) follow(line string, rows int) result {
	p := c.spawn(os.DevNull, line)
	defer func() { _ = p.stop() }() // an interrupt is the only way to end it
	printed := func(text string) bool { return strings.Count(text, "\n") > rows }
	if err := p.await(&p.stdout, printed); err != nil {
		return result{err: err}
	}
	c.publish()
	rows++
	c.ok(p.await(&p.stdout, printed))
	t, err := parseCSV(p.stdout.text())
	return result{table: t, err: err}
}
