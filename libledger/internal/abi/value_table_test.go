package abi

import (
	"encoding/hex"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/schema"
)

// TestValueTable gives ledger_set the rows of the shared table that the conformance suite leaves out.
func TestValueTable(t *testing.T) {
	db, _, _ := openTrades(t, "notes=keep")
	streams := map[string]Handle{}
	for line := range strings.Lines(string(must(os.ReadFile("../../../internal/testkit/clients/testdata/values.tsv")))) {
		v := strings.Split(must(url.PathUnescape(strings.ReplaceAll(line, "%XX", ""))), "\t")
		if line[0] == '#' || len(v) < 5 {
			continue
		}
		name, kind, _ := strings.Cut(v[0], ":")
		size := uint32(must(schema.ParseField(strings.TrimSuffix(v[0], ":dict"))).Kind.Size())
		if streams[name] == 0 {
			cType := map[byte]uint32{'i': signedType, 'u': unsignedType, 'c': bytesType}[kind[0]]
			fields := append(slices.Clone(tradeLayout.Fields[:2]), Field{name, kind, 16, size, cType})
			streams[name] = must(Ensure(db, name, Layout{"us", 24, fields}, []string{"durability=os"}))
		}
		row := Rows{make([]byte, 24), 24}
		got, want := "refused", v[2]
		switch err := Set(streams[name], row, name, v[1]); {
		case name == "venue_ts" && strings.Trim(v[1], "0123456789") != "":
			continue // a time in C is an integer
		case err != nil:
		case name == "venue_ts": // which is never converted
			got, want = must(Get(streams[name], row, name)), v[1]
		case name == "sym":
			got, want = must(Get(streams[name], row, name)), v[3]
		default:
			got = hex.EncodeToString(row.Bytes[16:][:size])
		}
		if len(v) > 5 && slices.Contains(strings.Fields(v[5]), "c") {
			want = "refused"
		}
		if got != want {
			t.Errorf("c differs: %q gives %s", v, got)
		}
	}
	if len(streams) == 0 {
		t.Error("no row was run")
	}
}

func TestMessagesNameOptions(t *testing.T) {
	db, s, _ := openTrades(t, "notes=keep")
	_, scan := Scan(s, []string{"amendments=apply", "follow=true"})
	_, ensure := Ensure(db, "other", tradeLayout, []string{"sync_every=1s"})
	_, stamped := Ensure(db, "trades", tradeLayout, []string{"append_time=true"})
	_, _, producer := Producer(s, "gateway", []string{"window=1h"})
	for want, err := range map[string]error{"amendments=apply cannot": scan, "sync_every": ensure,
		"without append_time": stamped, "window and allow_gaps need unique": producer} {
		wantCode(t, err, "ARGUMENT")
		if got := Describe(err).Message; !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
