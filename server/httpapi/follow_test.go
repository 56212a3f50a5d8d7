package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/wire"
)

// TestFollow: JSON lines go on with new records, and are cut when the server ends: nobody
// takes them for complete.
func TestFollow(t *testing.T) {
	a := newAPI(t, 10)
	res := a.do(http.MethodGet, recordsPath+"?follow=1&format=jsonl&columns=seq&last=2&where=qty%3E0", "")
	lines := bufio.NewReader(res.Body)
	next := func(want int) {
		t.Helper()
		line, err := lines.ReadString('\n')
		if err != nil || line != fmt.Sprintf("{\"seq\":\"%d\"}\n", want) {
			t.Fatalf("%q, %v; want record %d", line, err, want)
		}
	}
	next(8)
	next(9)
	for n := 10; n < 13; n++ {
		if got := a.do(http.MethodPost, recordsPath, oneTrade, "Content-Type", "text/csv"); got.StatusCode != http.StatusOK {
			t.Fatal(got.Status)
		}
		next(n)
	}
	limited := a.get(recordsPath + "?follow=1&format=jsonl&columns=seq&from=11&limit=2")
	if limited != "{\"seq\":\"11\"}\n{\"seq\":\"12\"}\n" {
		t.Errorf("with a limit: %q", limited)
	}
	for _, query := range []string{"follow=1", "follow=1&format=csv", "follow=1&format=jsonl&to=4"} {
		a.refused(http.StatusBadRequest, "invalid", http.MethodGet, recordsPath+"?"+query, "")
	}
	a.h.Close()
	if rest, err := io.ReadAll(lines); err == nil || len(rest) > 0 {
		t.Errorf("after the server's end: %q, %v", rest, err)
	}
}

// TestZone: the days of candles and of aggregates begin at midnight in the zone that is asked for.
func TestZone(t *testing.T) {
	a := newAPI(t, 10)
	path := "/api/v1/streams/trades/candles?every=1d&role=symbol%3D"
	for zone, want := range map[string]string{"": "2026-10-12T00", "America/New_York": "2026-10-12T04"} {
		got := a.rows(path + "&tz=" + zone).Rows
		if len(got) != 1 || got[0]["ts"].(string)[:13] != want {
			t.Errorf("%s: %v, want a candle at %s", zone, got, want)
		}
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, path+"&tz=Nowhere", "")

	// The trades are of 12 October, before that day begins in Pago Pago.
	path = "/api/v1/streams/trades/query?select=" + url.QueryEscape("sum(if(ts >= 2026-10-12, 1, 0)) as n")
	for zone, want := range map[string]string{"UTC": "10", "Pacific/Pago_Pago": "0"} {
		if got := a.rows(path + "&tz=" + zone).Rows; len(got) != 1 || fmt.Sprint(got[0]["n"]) != want {
			t.Errorf("%s: %v, want %s", zone, got, want)
		}
	}
}

// TestConsumer: a consumer's place is read and changed by those who may.
func TestConsumer(t *testing.T) {
	root := newRoot(t, 10)
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	const path = "/api/v1/streams/trades/consumers/risk"
	for _, step := range []struct{ query, position string }{{"commit=7", "7"}, {"", "7"}, {"reset=2", "2"},
		{"hold=3", "2"}, {"remove=1", "0"}, {"", "0"}} {
		res := a.do(http.MethodPost, path+"?"+step.query, "")
		var got struct {
			Consumer, Position string
			Published          string `json:"published_seq"`
		}
		if err := json.NewDecoder(res.Body).Decode(&got); err != nil || got.Consumer != "risk" ||
			got.Position != step.position || got.Published != "10" {
			t.Errorf("%s: %s %+v, %v; want %s", step.query, res.Status, got, err, step.position)
		}
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodPost, path+"?commit=1&reset=1", "")
	a.refused(http.StatusNotFound, "not_found", http.MethodGet, "/api/v1/streams/trades/consumers/.x", "")
	res := a.do(http.MethodPost, "/api/v1/session", "")
	var session struct{ Token string }
	if err := json.NewDecoder(res.Body).Decode(&session); err != nil {
		t.Fatal(err)
	}
	a.token = session.Token
	a.get(path)
	a.refused(http.StatusForbidden, "access", http.MethodPost, path+"?commit=1", "")
	reader := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
	reader.refused(http.StatusForbidden, "access", http.MethodPost, path+"?commit=1", "")
}

// TestConsumerOfOthers: a client that has heard of a consumer doesn't commit over what others have made of it
// since; one that hasn't makes it.
func TestConsumerOfOthers(t *testing.T) {
	a := newAPI(t, 10)
	const path = "/api/v1/streams/trades/consumers/risk"
	post := func(query, position, moves string) {
		t.Helper()
		var got struct{ Position, Moves string } // null leaves ""
		res := a.do(http.MethodPost, path+"?"+query, "")
		if err := json.NewDecoder(res.Body).Decode(&got); err != nil || got.Position != position || got.Moves != moves {
			t.Errorf("%s: %s %+v, %v; want %s and moves %q", query, res.Status, got, err, position, moves)
		}
	}
	post("commit=3", "3", "0")
	post("commit=7&moves=0", "7", "0")
	post("reset=2", "2", "1")
	a.refused(http.StatusConflict, "consumer_moved", http.MethodPost, path+"?commit=8&moves=0", "")
	post("commit=4&moves=1", "4", "1")
	post("remove=1", "0", "")
	a.refused(http.StatusConflict, "consumer_removed", http.MethodPost, path+"?commit=5&moves=1", "")
	post("", "0", "")
	post("commit=5", "5", "0")
}

// TestAttachedProducer: a producer that appends by the wire protocol is refused over HTTP,
// until its connection has ended.
func TestAttachedProducer(t *testing.T) {
	a := newAPI(t, 1)
	w := server.New(a.h.registry, server.Options{Access: server.TokenAccess(token)})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- w.Serve(l) }()
	c, err := client.Dial(t.Context(), l.Addr().String(), client.Options{Token: token})
	if err != nil {
		t.Fatal(err)
	}
	s, err := c.Store().Open(t.Context(), "trades", store.OpenOptions{})
	must(t, err)
	p, err := s.OpenProducer(t.Context(), "00000000000000000000000000000007", store.ProducerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	header := []string{"Content-Type", "text/csv", "Ledger-Producer", "00000000000000000000000000000007/2"}
	if _, err := p.Append(t.Context(), trades(t, s.Schema(), 1, 1)); err != nil {
		t.Fatal(err)
	}
	a.refused(http.StatusConflict, "producer_busy", http.MethodPost, recordsPath, oneTrade, header...)
	if err := errors.Join(c.Close(), w.Shutdown(context.Background())); err != nil {
		t.Fatal(err)
	}
	if err := <-served; !errors.Is(err, wire.ErrShutdown) {
		t.Error(err)
	}
	if res := a.do(http.MethodPost, recordsPath, oneTrade, header...); res.StatusCode != http.StatusOK {
		t.Errorf("after the connection: %s", res.Status)
	}
}
