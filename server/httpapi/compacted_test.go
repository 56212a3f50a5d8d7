package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func TestPagesOfACompactedStream(t *testing.T) {
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "trades"), stream.Options{Schema: tradeSchema(t), Capacity: 64,
		Compaction: stream.Compaction{Key: "px", Tombstone: "qty == 1", TombstoneLifetime: time.Nanosecond, Manual: true}})
	compacttest.Check(t, err)
	for at := 0; at < 384; at += 64 {
		_, _, err := s.Append(trades(t, s.Schema(), at, 64))
		compacttest.Check(t, err)
	}
	var report stream.CompactReport
	for range 2 { // the second pass removes the tombstones
		report, err = s.Compact(t.Context())
		compacttest.Check(t, err)
	}
	compacttest.Check(t, s.Close())
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	const path = "/api/v1/streams/trades"
	records := uint64(0)
	for next := ""; next != "" || records == 0; {
		var page struct {
			Rows, Gaps []any
			Next       string
		}
		compacttest.Check(t, json.Unmarshal([]byte(a.get(path+"/records?limit=7&next="+next)), &page))
		if records, next = records+uint64(len(page.Rows)), page.Next; len(page.Gaps) > 0 || records == 0 {
			t.Fatalf("page %+v", page)
		}
	}
	if want := 384 - report.Base.Removed(); records != want || report.Base.Purge < 300 {
		t.Errorf("%d records, want %d; %+v", records, want, report)
	}
	a.refused(http.StatusGone, "compacted", http.MethodGet, path+"/records?from=250", "")
	// An event's ID continues in the base file, unless it is from before the tombstones expired.
	id := a.events(path + "/tail?from=0")().id
	start, _, _ := strings.Cut(id, ".0-")
	a.refused(http.StatusGone, "compacted", http.MethodGet, path+"/tail", "", "Last-Event-ID", start+".250")
	a.refused(http.StatusGone, "compacted", http.MethodGet, path+"/tail", "", "Last-Event-ID", start+".250-256")
	resumed := a.events(path+"/tail", "Last-Event-ID", fmt.Sprint(start, ".250-", report.Base.Horizon))
	if e := resumed(); e.name != "records" {
		t.Errorf("got %+v, want records", e)
	}
	if facts := a.get(path); !strings.Contains(facts, `"compaction"`) {
		t.Errorf("no settings in %s", facts)
	}
}
