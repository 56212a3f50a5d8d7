package httpapi

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/retention"
)

const tradesPath = "/api/v1/streams/trades"

func TestShortPageHasTrailer(t *testing.T) {
	a := newAPI(t, 3)
	for _, format := range []string{"csv", "jsonl", "arrow"} {
		next := ""
		for _, more := range []bool{true, false} {
			res := a.do(http.MethodGet, tradesPath+"/records?limit=2&format="+format+"&next="+next, "")
			_, err := io.Copy(io.Discard, res.Body)
			if next = res.Trailer.Get("Ledger-Next"); err != nil || res.StatusCode != 200 || (next != "") != more {
				t.Errorf("%s: %s with cursor %q, %v", format, res.Status, next, err)
			}
		}
	}
}

func TestTailKeepsRelativeTime(t *testing.T) {
	a := newAPI(t, 0)
	next := a.events(tradesPath + "/tail?where=ts>=now")
	next()
	now := time.Now()
	body := fmt.Sprintf("ts,px,qty,id,sym\n%d,1,1,1,1\n%d,1,1,1,1\n", now.UnixNano(), now.Add(time.Hour).UnixNano())
	for _, want := range [][]int{{0, 1}, {2, 3}} {
		if res := a.do(http.MethodPost, tradesPath+"/records", body, "Content-Type", typeCSV); res.StatusCode >= 300 {
			t.Fatal(res.Status)
		}
		if got := next().seqs(t); !slices.Equal(got, want) {
			t.Fatalf("got records %v, want %v", got, want)
		}
	}
}

func TestLatestReportsEachGapOnce(t *testing.T) {
	a := newAPI(t, 2*capacity+3)
	h, err := a.h.registry.Acquire(t.Context(), "trades")
	if err != nil {
		t.Fatal(err)
	}
	defer h.Release()
	w, err := h.Writer()
	if err == nil {
		_, err = w.Retain(retention.Policy{BeforeSeq: capacity}, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	next := a.events(tradesPath + "/tail?from=0&latest=3")
	next()
	want := fmt.Sprintf(`{"from":"0","to":"%d","reason":"skipped"}`, 2*capacity)
	if gap, records := next(), next(); gap.data != want || records.name != "records" {
		t.Errorf("got %+v, then %+v", gap, records)
	}
}

// The skipped records are of a later writer than the tail's cursor, which must not pass for a rollback.
func TestLatestSkipsIntoNewSession(t *testing.T) {
	a := newAPI(t, 100)
	next := a.events(tradesPath + "/tail?latest=3")
	next()
	body := "ts,px,qty,id,sym\n" + strings.Repeat("1,1,1,1,1\n", 10)
	if res := a.do(http.MethodPost, tradesPath+"/records", body, "Content-Type", typeCSV); res.StatusCode >= 300 {
		t.Fatal(res.Status)
	}
	if gap := next(); gap.data != `{"from":"100","to":"107","reason":"skipped"}` {
		t.Fatalf("first comes %+v", gap)
	}
	if e := next(); e.name != "records" || !slices.Equal(e.seqs(t), []int{107, 108, 109}) {
		t.Errorf("after the gap comes %+v", e)
	}
}
