package httpapi

import (
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const recordsPath = "/api/v1/streams/trades/records"

// TestRecordsJSON: values are exact, and an answer that isn't complete leads to the
// next one until every record came once.
func TestRecordsJSON(t *testing.T) {
	a := newAPI(t, 2500)
	first := a.rows(recordsPath + "?limit=1")
	want := map[string]any{
		"seq": "0",
		"ts":  "2026-10-12T09:30:00.000000000Z",
		"px":  "64000.00",
		"qty": 1.0,
		"id":  "18446744073709551615",
		"sym": 0.0,
	}
	for name, v := range want {
		if got := first.Rows[0][name]; got != v {
			t.Errorf("%s is %v, want %v", name, got, v)
		}
	}
	n, path := 0, recordsPath
	for {
		page := a.rows(path)
		for _, r := range page.Rows {
			if r["seq"] != strconv.Itoa(n) {
				t.Fatalf("record %v, want %d", r["seq"], n)
			}
			n++
		}
		if page.Complete != (page.Next == nil) {
			t.Fatalf("complete is %v and next %v", page.Complete, page.Next)
		}
		if page.Complete {
			break
		}
		path = recordsPath + "?next=" + *page.Next
	}
	if n != 2500 {
		t.Fatalf("%d records, want 2500", n)
	}
	if r := a.rows(recordsPath + "?raw=1&from=7&to=8").Rows[0]; r["px"] != "6400007" {
		t.Errorf("raw px is %v", r["px"])
	}
	if r := a.rows(recordsPath + "?num=1&from=7&to=8").Rows[0]; r["px"] != 64000.07 {
		t.Errorf("px as a number is %v", r["px"])
	}
}

// TestRecordsRanges: ranges, a condition and last choose records together.
func TestRecordsRanges(t *testing.T) {
	a := newAPI(t, 10_000)
	for query, want := range map[string]string{
		"from=9998":         "9998 9999",
		"from=5000&to=5003": "5000 5001 5002",
		"since=2026-10-12T09:30:01Z&until=2026-10-12T09:30:03Z": "1 2",
		"where=px%3D%3D64000.99&limit=2":                        "99 199",
		"last=2":                                                "9998 9999",
		"where=px%3D%3D64000.99&last=2":                         "9899 9999",
		"where=px%3C0":                                          "",
		"from=20000":                                            "",
	} {
		var got []string
		for _, r := range a.rows(recordsPath + "?columns=seq&" + query).Rows {
			got = append(got, r["seq"].(string))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", query, got, want)
		}
	}
}

// TestRecordsFormats: CSV and Arrow have all records, over several pieces.
func TestRecordsFormats(t *testing.T) {
	const n = 30_000 // more than a piece of CSV
	a := newAPI(t, n)
	lines, err := csv.NewReader(strings.NewReader(a.get(recordsPath, "Accept", "text/csv, */*;q=0.1"))).
		ReadAll()
	if err != nil || len(lines) != n+1 || strings.Join(lines[0], " ") != "seq ts px qty id sym" ||
		lines[n][0] != strconv.Itoa(n-1) {
		t.Fatalf("CSV of %d lines, %v", len(lines), err)
	}
	if got := strings.Count(a.get(recordsPath+"?format=jsonl"), "\n"); got != n {
		t.Errorf("%d JSON lines, want %d", got, n)
	}
	r, err := ipc.NewReader(strings.NewReader(a.get(recordsPath, "Accept", typeArrow)))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	total := int64(0)
	for r.Next() {
		total += r.RecordBatch().NumRows()
	}
	if r.Err() != nil || total != n {
		t.Errorf("Arrow has %d records, %v", total, r.Err())
	}
	if got := a.get(recordsPath + "?format=csv&to=0"); got != "seq,ts,px,qty,id,sym\n" {
		t.Errorf("no records as CSV: %q", got)
	}
}

// TestCutNeverReadsAsSuccess: damage that is met after part of the answer was sent
// is an error at the client, in every format.
func TestCutNeverReadsAsSuccess(t *testing.T) {
	root := newRoot(t, 14*capacity)
	damage(t, root+"/trades")
	a := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
	for _, format := range []string{"json", "jsonl", "csv", "arrow"} {
		res := a.do(http.MethodGet, recordsPath+"?limit=0&format="+format, "")
		if res.StatusCode != http.StatusOK {
			t.Errorf("%s: %s before any record", format, res.Status)
		}
		if b, err := io.ReadAll(res.Body); err == nil {
			t.Errorf("%s: %d bytes read as a complete answer", format, len(b))
		}
	}
	p := a.refused(http.StatusServiceUnavailable, "corrupt", http.MethodGet,
		recordsPath+"?from="+strconv.Itoa(damaged*capacity), "")
	if strings.Contains(p.Detail, root) {
		t.Errorf("the error names the server's directory: %s", p.Detail)
	}
}

// TestDropped: records that retention took are an error with the first number that
// is there, if they are asked for by number.
func TestDropped(t *testing.T) {
	a := newAPI(t, 3*capacity)
	s, err := a.h.registry.Acquire(t.Context(), "trades")
	if err != nil {
		t.Fatal(err)
	}
	w, err := s.Writer()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Retain(keep(capacity+1), false); err != nil {
		t.Fatal(err)
	}
	s.Release()
	first := a.rows(recordsPath + "?limit=1").Rows[0]["seq"].(string)
	if first == "0" {
		t.Fatal("nothing was dropped")
	}
	if p := a.refused(http.StatusGone, "dropped", http.MethodGet, recordsPath+"?from=0",
		""); p.Oldest != first {
		t.Errorf("the oldest is %s, want %s", p.Oldest, first)
	}
	if got := a.rows("/api/v1/streams/trades/query"); len(got.Gaps) != 1 || got.Gaps[0].To != first {
		t.Errorf("gaps %v, want one up to %s", got.Gaps, first)
	}
}

// TestAggregates: candles and groups are those of package query.
func TestAggregates(t *testing.T) {
	a := newAPI(t, 10_000)
	list := a.rows("/api/v1/streams/trades/candles?every=1m&role=symbol%3D")
	if len(list.Rows) != 167 || list.Rows[0]["open"] != "64000.00" || list.Rows[0]["close"] != "64000.59" ||
		list.Rows[0]["count"] != 60.0 {
		t.Errorf("%d candles, the first %v", len(list.Rows), list.Rows[0])
	}
	groups := a.rows("/api/v1/streams/trades/query?select=count(),max(id)+as+most&by=sym&top=1")
	if len(groups.Rows) != 1 || groups.Rows[0]["sym"] != 0.0 ||
		groups.Rows[0]["most"] != "18446744073709551615" {
		t.Errorf("the largest group is %v", groups.Rows)
	}
	for _, path := range []string{
		"candles",
		"candles?every=1m&price=cost",
		"query?select=mode(px)",
		"query?where=px%3E",
		"query?by=sym&every=-1s",
		"query?where=" + strings.Repeat("(", 40),
	} {
		a.refused(http.StatusBadRequest, "invalid", http.MethodGet, "/api/v1/streams/trades/"+path, "")
	}
}

// TestQuotes: records without a quantity have candles, too, and of their mean price.
func TestQuotes(t *testing.T) {
	root := t.TempDir()
	quotes, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "bid", Kind: schema.I64, Scale: 2}, schema.Field{Name: "ask", Kind: schema.I64, Scale: 2})
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(filepath.Join(root, "quotes"), stream.Options{Schema: quotes, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	rec := make([]byte, quotes.Width())
	schema.PutTime(rec, begin)
	for name, v := range map[string]int64{"bid": 108_50, "ask": 108_53} {
		field, _ := quotes.Index(name)
		if err := quotes.PutInt(rec, field, v); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := s.Append(rec); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	for price, want := range map[string]string{"bid": "108.50", "bid,ask": "108.515"} {
		list := a.rows("/api/v1/streams/quotes/candles?every=1m&price=" + price)
		if len(list.Rows) != 1 || list.Rows[0]["open"] != want || list.Rows[0]["volume"] != nil {
			t.Errorf("price %s: %v, want %s and no volume", price, list.Rows, want)
		}
	}
}

// newOrders makes the stream "orders": two that rest, and one that takes a part of
// the first.
func newOrders(t *testing.T, root string) {
	t.Helper()
	newOrdersAs(t, filepath.Join(root, "orders"), nil)
}

func newOrdersAs(t *testing.T, dir string, meanings *schema.Meanings) {
	t.Helper()
	s, err := stream.Create(dir, stream.Options{Schema: shapes.OrderSchema(), Durability: stream.Os, Meanings: meanings})
	if err != nil {
		t.Fatal(err)
	}
	rows := make([]byte, 3*s.Schema().Width())
	for i, values := range []map[string]int64{
		{"px": 100_00, "qty": 5, "order": 1, "sym": 3, "kind": int64(shapes.Limit), "side": int64(shapes.Buy)},
		{"px": 101_00, "qty": 7, "order": 2, "sym": 3, "kind": int64(shapes.Limit), "side": int64(shapes.Sell)},
		{"px": 100_00, "qty": 2, "order": 3, "sym": 3, "kind": int64(shapes.Limit), "side": int64(shapes.Sell)},
	} {
		rec := rows[i*s.Schema().Width():]
		schema.PutTime(rec, begin+int64(i))
		for name, v := range values {
			field, _ := s.Schema().Index(name)
			if err := s.Schema().PutInt(rec, field, v); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, _, err := s.Append(rows); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestBook: the book is that of package query, at any number, and an order has a
// life.
func TestBook(t *testing.T) {
	root := newRoot(t, 1)
	newOrders(t, root)
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	for path, want := range map[string]string{"book": "3", "book?to=2": "5", "book?to=1&where=sym==3": "5"} {
		list := a.rows("/api/v1/streams/orders/" + path).Rows
		if len(list) != 1 || list[0]["bid_px"] != "100.00" || fmt.Sprint(list[0]["bid_qty"]) != want {
			t.Errorf("%s: %v, want a bid of %s at 100.00", path, list, want)
		}
	}
	if life := a.rows("/api/v1/streams/orders/orders/2").Rows; len(life) != 1 || life[0]["event"] != "limit" ||
		life[0]["px"] != "101.00" {
		t.Errorf("the life of order 2: %v", life)
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, "/api/v1/streams/trades/book", "")
}
