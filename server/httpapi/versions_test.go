package httpapi

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A lateReader calls before at its first Read.
type lateReader struct {
	io.Reader
	before func()
}

func (r *lateReader) Read(b []byte) (int, error) {
	if r.before != nil {
		r.before()
		r.before = nil
	}
	return r.Reader.Read(b)
}

// One attempt starts before a change and ends after another attempt, which used the new version.
func TestSlowAttemptAcrossAChange(t *testing.T) {
	const path, body = "/api/v1/streams/trades/records", "ts,px,qty,id,sym\n1s,1,2,3,4\n"
	const producer = "5b1f0e0c-7d0a-4c56-9d53-0123456789ab/1"
	a := newAPI(t, 0)
	who, _ := a.h.o.Access.Token(token)
	s, err := a.h.registry.Store(who).Open(t.Context(), "trades", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	slow := &lateReader{strings.NewReader(body), func() {
		fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}, Default: 7}
		if _, err := s.Alter(t.Context(), stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}); err != nil {
			t.Error(err)
		}
		res := a.do(http.MethodPost, path, body, "Content-Type", typeCSV, "Ledger-Producer", producer)
		if err := res.Body.Close(); err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("the fast attempt: %s, %v", res.Status, err)
		}
	}}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, a.url+path, slow)
	if err != nil {
		t.Fatal(err)
	}
	r.ContentLength, r.Close = int64(len(body)), true
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {typeCSV},
		"Ledger-Producer": {producer}, "Expect": {"100-continue"}}
	res, err := (&http.Transport{ExpectContinueTimeout: time.Minute}).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	if err := res.Body.Close(); err != nil || res.StatusCode != http.StatusOK || res.Header.Get("Ledger-First") != "0" {
		t.Errorf("the slow attempt: %s at %q, %v", res.Status, res.Header.Get("Ledger-First"), err)
	}
}
