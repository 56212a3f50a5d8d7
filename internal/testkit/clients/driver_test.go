//go:build unix

package clients

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An adapter is a running client.
type adapter struct {
	*process
	handles int
}

// A response is all lines that follow a command.
type response struct {
	rows   []record
	status string   // ok, end or error
	words  []string // after the status
}

func (r response) String() string { return r.status + " " + strings.Join(r.words, " ") }

func (s *suite) start() *adapter { return &adapter{process: s.run(s.command)} }

// client starts an adapter that has the admin role, and that retries for as long as the suite waits.
func (s *suite) client(location string) *adapter {
	s.Helper()
	a := s.start()
	a.ok("connect", location, adminToken, milliseconds(patience()), "")
	return a
}

func milliseconds(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }

// response reads the response to the last command.
func (a *adapter) response() (r response) {
	a.Helper()
	for {
		words := a.read()
		if words[0] != "row" {
			r.status, r.words = words[0], words[1:]
			return r
		}
		r.rows = append(r.rows, words[1:])
	}
}

func (a *adapter) ask(words ...string) response {
	a.Helper()
	a.write(words...)
	return a.response()
}

// succeeded reads the response to the last command, which must be ok.
func (a *adapter) succeeded() response {
	a.Helper()
	r := a.response()
	if r.status != "ok" {
		a.Fatalf("%s: got %v", a.last, r)
	}
	return r
}

// ok runs a command that must succeed, and returns its result.
func (a *adapter) ok(words ...string) []string {
	a.Helper()
	a.write(words...)
	return a.succeeded().words
}

// expect checks that a response begins with some words, of which * matches any.
func (a *adapter) expect(r response, want string) {
	a.Helper()
	got := append([]string{r.status}, r.words...)
	for i, word := range strings.Fields(want) {
		if i >= len(got) || (word != "*" && word != got[i]) {
			a.Fatalf("%s: got %v, want %s", a.last, r, want)
		}
	}
}

func (a *adapter) newHandle() string {
	a.handles++
	return strconv.Itoa(a.handles)
}

// open runs a command whose first argument is a new handle, and returns that.
func (a *adapter) open(command string, arguments ...string) string {
	a.Helper()
	handle := a.newHandle()
	a.ok(append([]string{command, handle}, arguments...)...)
	return handle
}

// orders opens the stream that most scenarios use.
func (a *adapter) orders() string {
	a.Helper()
	return a.open("ensure", "orders", orderSchema)
}

// producer opens a producer, whose name must have stored that many batches.
func (a *adapter) producer(stream string, newest int, options ...string) string {
	a.Helper()
	handle := a.newHandle()
	a.expect(a.ask(append([]string{"producer", handle, stream, gateway}, options...)...), fmt.Sprint("ok ", newest))
	return handle
}

// batch returns the command append or send.
func batch(command, handle string, records ...record) []string {
	return append([]string{command, handle}, slices.Concat(records...)...)
}

func (a *adapter) append(stream string, records ...record) {
	a.Helper()
	a.ok(batch("append", stream, records...)...)
}

// send sends each record as a batch of its own.
func (a *adapter) send(producer string, records ...record) {
	a.Helper()
	for _, r := range records {
		a.ok(batch("send", producer, r)...)
	}
}

// deliver sends one batch and flushes. A client may report a failure from either call.
func (a *adapter) deliver(producer string, records ...record) response {
	a.Helper()
	r := a.ask(batch("send", producer, records...)...)
	if r.status != "ok" {
		return r
	}
	return a.ask("flush", producer)
}

// take returns at least n records of a reader.
func (a *adapter) take(reader string, n int) (rows []record) {
	a.Helper()
	for len(rows) < n {
		a.write("next", reader)
		step := a.succeeded().rows
		if len(step) == 0 {
			a.Fatal("next has returned no record")
		}
		rows = append(rows, step...)
	}
	return rows
}

// reads checks the next records of a reader, and their sequence numbers.
func (a *adapter) reads(reader string, first int, want ...record) {
	a.Helper()
	a.same(a.take(reader, len(want)), numbered(first, want))
}

func (a *adapter) ends(reader string) {
	a.Helper()
	a.expect(a.ask("next", reader), "end")
}

// scans checks all records of a new scan.
func (a *adapter) scans(stream string, want ...record) {
	a.Helper()
	reader := a.open("scan", stream)
	a.reads(reader, 0, want...)
	a.ends(reader)
	a.ok("close", reader)
}

func (s *suite) same(got, want []record) {
	s.Helper()
	for i := range min(len(got), len(want)) {
		if !slices.Equal(got[i], want[i]) {
			s.Fatalf("record %d is %q, want %q", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		s.Fatalf("got %d records, want %d", len(got), len(want))
	}
}
