//go:build unix

package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
)

// awkwardDeals have values that an engine changes if it guesses types or the CSV dialect, or rounds.
const awkwardDeals = `ts,id,sym,px,qty
2026-10-12T23:59:59.999999999Z,0001,"A,""B""",922337203685477.5807,18446744073709551615
2026-10-13T00:00:00.000000001Z,1e3,0700,-0.0001,0
2026-10-13T00:00:00.000000002Z,=A1,Zürich,0.1000,1
2026-10-13T00:00:00.000001000Z,,#N/A,0.2000,2
2026-10-13T00:00:01.000000000Z,\.,NULL,0.3000,3
`

// selectAwkward is valid in both engines, and prints awkwardRows.
const (
	selectAwkward = `select concat_ws('|', seq, ts at time zone 'UTC', ts_ns, coalesce(id, 'none'), sym,
		px::decimal(19, 4), qty) from deals order by seq;`
	awkwardRows = `0|2026-10-12 23:59:59.999999|1791849599999999999|0001|A,"B"|922337203685477.5807|18446744073709551615
1|2026-10-13 00:00:00|1791849600000000001|1e3|0700|-0.0001|0
2|2026-10-13 00:00:00|1791849600000000002|=A1|Zürich|0.1000|1
3|2026-10-13 00:00:00.000001|1791849600000001000|none|#N/A|0.2000|2
4|2026-10-13 00:00:01|1791849601000000000|\.|NULL|0.3000|3
`
	countDeals = "select count(*) from deals;"
)

// A recipeServer has the stream of the recipes in docs/sql.md, behind a proxy that counts and breaks downloads.
type recipeServer struct {
	*served
	address  string // of the proxy
	token    string
	requests atomic.Int64
	cutIn    atomic.Int64 // counts down to the response that breaks off, after a whole line
}

func startRecipeServer(t *testing.T) *recipeServer {
	t.Helper()
	r := &recipeServer{served: startServe(t, t.TempDir())}
	m := regexp.MustCompile(`\$\(cat '(.+)'\)" http://([^/]+)`).FindStringSubmatch(r.curl)
	token, err := os.ReadFile(m[1])
	if err != nil {
		t.Fatal(err)
	}
	r.token = strings.TrimSpace(string(token))
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:        func(p *httputil.ProxyRequest) { p.SetURL(&url.URL{Scheme: "http", Host: m[2]}) },
		ModifyResponse: r.observe,
		FlushInterval:  -1,
		ErrorLog:       log.New(io.Discard, "", 0),
	})
	t.Cleanup(proxy.Close)
	r.address = proxy.Listener.Addr().String()

	create := strings.Replace(r.blocks("Views over HTTP")[0], "data/", r.url, 1)
	r.run("", strings.Fields(create)[1:]...)
	return r
}

func (r *recipeServer) observe(response *http.Response) error {
	r.requests.Add(1)
	if r.cutIn.Add(-1) != 0 {
		return nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	half := body[:bytes.LastIndexByte(body[:len(body)/2], '\n')+1]
	response.Body = io.NopCloser(io.MultiReader(bytes.NewReader(half), iotest.ErrReader(io.ErrUnexpectedEOF)))
	return err
}

// blocks returns the code blocks from a heading of the page on, with the proxy's address.
func (r *recipeServer) blocks(heading string) []string {
	_, text, _ := strings.Cut(readPage(r.t, "docs/sql.md"), "# "+heading+"\n")
	var blocks []string
	for _, m := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, strings.ReplaceAll(m[1], "127.0.0.1:7480", r.address))
	}
	return blocks
}

func (r *recipeServer) append(csv string) {
	r.run(csv, "append", r.url+"deals", "--learn", "sym", "--no-escape")
}

// appendDay adds a sealed segment that is longer than the buffer of a pipe.
func (r *recipeServer) appendDay(day string) {
	r.append("ts,id,sym,px,qty\n" + strings.Repeat(day+"T12:00:00Z,X,ACME,1,1\n", 5000))
	r.run("", "seal", r.url+"deals")
}

// An engine runs SQL on the view deals, and returns one line for each row.
type engine func(sql string) (string, error)

func (e engine) prints(t *testing.T, sql, want string) {
	t.Helper()
	if got, err := e(sql); err != nil || got != want {
		t.Errorf("%s: %v\n%s\nwant\n%s", sql, err, got, want)
	}
}

// fails checks that there is an error, and no row before it.
func (e engine) fails(t *testing.T, sql, want string) {
	t.Helper()
	if got, err := e(sql); got != "" || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s: printed %.200q with the error %v, want %q", sql, got, err, want)
	}
}

// checkRecords leaves 5,005 records.
func (r *recipeServer) checkRecords(t *testing.T, e engine) {
	t.Helper()
	e.prints(t, countDeals, "0\n")
	r.append(awkwardDeals)
	e.prints(t, selectAwkward, awkwardRows)
	e.prints(t, "select seq from deals where ts_ns = (select min(ts_ns) from deals where seq > 0);", "1\n")
	e.prints(t, "select count(*) from deals where seq in (2, 3) having sum(px) = 0.3;", "2\n")
	r.appendDay("2026-10-14")
	e.prints(t, countDeals, "5005\n")
	e.prints(t, "select seq from deals limit 1;", "0\n")
}

// makeGap drops a segment between two others.
func (r *recipeServer) makeGap() {
	r.run("", "seal", r.url+"deals")
	r.appendDay("2020-01-01")
	r.appendDay("2026-10-15")
	r.run("", "retain", r.url+"deals", "--before", "2021-01-01", "--yes")
}
