package httpapi

import (
	"bufio"
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// An event is a server-sent event.
type event struct{ name, id, data string }

// events returns a function that reads the next event of a tail.
func (a *api) events(path string, header ...string) (next func() event) {
	a.t.Helper()
	res := a.do(http.MethodGet, path, "", header...)
	if res.StatusCode != http.StatusOK || res.Header.Get("Content-Type") != typeEvents {
		a.t.Fatalf("GET %s: %s", path, res.Status)
	}
	lines := bufio.NewReader(res.Body)
	return func() event {
		a.t.Helper()
		var e event
		for {
			line, err := lines.ReadString('\n')
			if err != nil {
				a.t.Fatalf("the tail ended: %v", err)
			}
			name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
			switch {
			case name == "event":
				e.name = value
			case name == "id":
				e.id = value
			case name == "data":
				e.data = value
			case line == "\n" && e.name != "":
				return e
			}
		}
	}
}

func (e event) seqs(t *testing.T) (list []int) {
	t.Helper()
	var d struct{ Rows []struct{ Seq string } }
	if err := json.Unmarshal([]byte(e.data), &d); err != nil {
		t.Fatalf("%v: %s", err, e.data)
	}
	for _, r := range d.Rows {
		n, _ := strconv.Atoi(r.Seq)
		list = append(list, n)
	}
	return list
}

// TestTail: each record comes once, also over a break, from the server that appends
// and from one that reads next to it.
func TestTail(t *testing.T) {
	root := newRoot(t, 100)
	owner := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	reader := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
	path := "/api/v1/streams/trades/tail?from=0"
	for _, a := range []*api{owner, reader} {
		next := a.events(path)
		want, last := 0, ""
		read := func(end int) {
			t.Helper()
			for want < end {
				e := next()
				for _, seq := range e.seqs(t) {
					if seq != want {
						t.Fatalf("record %d, want %d", seq, want)
					}
					want++
				}
				last = e.id
			}
		}
		end := appendSome(t, owner)
		read(end)
		next = a.events(path, "Last-Event-ID", last)
		read(appendSome(t, owner))
	}
	owner.refused(http.StatusConflict, "stream_changed", http.MethodGet, path, "", "Last-Event-ID",
		strings.Repeat("00", 16)+".0.1")
	owner.refused(http.StatusBadRequest, "invalid", http.MethodGet, path, "", "Last-Event-ID", "1")
}

// TestTailOnce: each answer ends, and the next one continues after it, even if no record has matched.
func TestTailOnce(t *testing.T) {
	const path = "/api/v1/streams/trades/tail?once=1"
	a := serveRoot(t, newRoot(t, 100), server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	next := a.events(path)
	start, end := next(), next()
	if start.name != "start" || end.name != "end" {
		t.Fatalf("the first answer has %+v and %+v", start, end)
	}
	count := appendSome(t, a) - 100
	next = a.events(path, "Last-Event-ID", end.id)
	records, later := next(), next()
	if got := len(records.seqs(t)); got != count || later.name != "end" {
		t.Fatalf("%d records of %d, and then %+v", got, count, later)
	}
	want := "event: end\nid: " + later.id + "\n"
	if got := a.get(path+"&where=seq%3C5", "Last-Event-ID", end.id); !strings.Contains(got, want) {
		t.Errorf("without a match, the answer is %q, want %q", got, want)
	}
}

// appendSome appends records and returns the stream's end.
func appendSome(t *testing.T, a *api) int {
	t.Helper()
	s, err := a.h.registry.Acquire(t.Context(), "trades")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Release()
	w, err := s.Writer()
	if err != nil {
		t.Fatal(err)
	}
	var end stream.Seq
	for range 5 {
		if _, end, err = w.Append(trades(t, w.Schema(), 0, 10)); err != nil {
			t.Fatal(err)
		}
	}
	return int(end)
}

// TestTailLatest: who wants only the latest is told what was left out.
func TestTailLatest(t *testing.T) {
	a := newAPI(t, 100)
	next := a.events("/api/v1/streams/trades/tail?from=0&latest=3&columns=seq")
	if e := next(); e.name != "start" || e.data != `{"next":"0"}` {
		t.Errorf("it begins with %+v", e)
	}
	if e := next(); e.name != "gap" || e.data != `{"from":"0","to":"97","reason":"skipped"}` {
		t.Errorf("first comes %+v", e)
	}
	if got := next().seqs(t); len(got) != 3 || got[0] != 97 {
		t.Errorf("the latest are %v", got)
	}
}

// TestTailLatestCountsMatches: records that the condition rejects push no matching record out.
func TestTailLatestCountsMatches(t *testing.T) {
	a := newAPI(t, 100)
	next := a.events(tradesPath + "/tail?from=0&latest=3&where=px<64000.02")
	next()
	if e := next(); e.name != "records" || !slices.Equal(e.seqs(t), []int{0, 1}) {
		t.Errorf("of two matching records come %+v", e)
	}
	next = a.events(tradesPath + "/tail?from=0&latest=3&where=qty==1")
	next()
	if e := next(); e.data != `{"from":"0","to":"84","reason":"skipped"}` {
		t.Errorf("first comes %+v", e)
	}
	if got := next().seqs(t); !slices.Equal(got, []int{84, 91, 98}) {
		t.Errorf("the latest are %v", got)
	}
}

// TestCloseEndsTails: a server can shut down while somebody listens.
func TestCloseEndsTails(t *testing.T) {
	a := newAPI(t, 1)
	res := a.do(http.MethodGet, "/api/v1/streams/trades/tail", "")
	a.h.Close()
	if _, err := bufio.NewReader(res.Body).ReadString(0); err == nil {
		t.Fatal("the tail has no end")
	}
	a.refused(http.StatusServiceUnavailable, "closing", http.MethodGet, "/healthz", "")
}

// TestRewound: a place in records that a restore has taken back is refused, by the
// tail and for the next page.
func TestRewound(t *testing.T) {
	root, restored := newRoot(t, 10), t.TempDir()
	if err := os.CopyFS(restored, os.DirFS(root)); err != nil {
		t.Fatal(err)
	}
	before := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	appendSome(t, before)
	place := before.events("/api/v1/streams/trades/tail?from=20")().id
	page := before.rows(recordsPath + "?limit=20").Next
	after := serveRoot(t, restored, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	appendSome(t, after)
	after.refused(http.StatusConflict, "rewound", http.MethodGet, "/api/v1/streams/trades/tail", "",
		"Last-Event-ID", place)
	after.refused(http.StatusConflict, "rewound", http.MethodGet, recordsPath+"?next="+*page, "")
	before.rows(recordsPath + "?next=" + *page)
}
