package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
)

const setPath = "/api/v1/streams/set"

// serveSet serves three partitions, and appends records with n from 0 to 29 through HTTP.
func serveSet(t *testing.T) *api {
	root := t.TempDir()
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U32})
	if err == nil {
		c := store.Config{Schema: s, Capacity: 64, Partitions: 3, Key: "n"}
		err = host.Create(filepath.Join(root, "set"), c)
	}
	if err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	if res := a.do(http.MethodPost, setPath+"/records", setRecords(), "Content-Type", typeCSV); res.Header.Get(
		"Ledger-Count") != "30" {
		t.Fatal(res.Status)
	}
	return a
}

func setRecords() string {
	body := "ts,n\n"
	for n := range 30 {
		body += fmt.Sprintf("%d,%d\n", n, n)
	}
	return body
}

func TestPagesOfSet(t *testing.T) {
	a := serveSet(t)
	next, n := "", 0
	for range 5 {
		var body struct {
			Rows []struct{ Partition, N int }
			Next string
		}
		if err := json.Unmarshal([]byte(a.get(setPath+"/records?limit=7&next="+next)), &body); err != nil {
			t.Fatal(err)
		}
		for _, row := range body.Rows {
			if row.N != n || row.Partition != partition.Of(uint64(n), 3) {
				t.Fatalf("record %d is %+v", n, row)
			}
			n++
		}
		next = body.Next
	}
	if n != 30 || next != "" {
		t.Errorf("%d records, then cursor %q", n, next)
	}
}

func TestSetRoutes(t *testing.T) {
	a := serveSet(t)
	a.refused(422, "partition_key", http.MethodPost, setPath+"@1/records", setRecords(), "Content-Type", typeCSV)
	a.refused(422, "option", http.MethodPost, setPath+"/records", setRecords(), "Content-Type", typeCSV,
		"Ledger-First", "30")
	a.refused(422, "option", http.MethodPost, setPath+"/consumers/risk?commit=1", "")
	a.refused(400, "invalid", http.MethodGet, setPath+"/records?format=arrow", "")
	a.refused(404, "not_found", http.MethodGet, setPath+"@3", "")
	verified, err := io.ReadAll(a.do(http.MethodPost, setPath+"/verify", "").Body)
	for got, want := range map[string]string{
		a.get(setPath): `"records":30,`, a.get("/api/v1/streams"): `"sets":["set"]`, string(verified): `"records":"30"`,
	} {
		if err != nil || !strings.Contains(got, want) {
			t.Errorf("%s is missing from %s: %v", want, got, err)
		}
	}
}

// The size of a set covers its partitions and its own files.
func TestDirectoryBytesOfSet(t *testing.T) {
	root := t.TempDir()
	c := store.Config{Schema: tradeSchema(t), Capacity: 64, Partitions: 2, Key: "sym"}
	if err := host.Create(filepath.Join(root, "set"), c); err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.TokenAccess(token)})
	size := func(pattern string) (total int64) {
		paths, err := filepath.Glob(filepath.Join(root, "set", pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				total += info.Size()
			}
		}
		return total
	}
	for path, want := range map[string]int64{
		setPath: size("*") + size("*/*"), setPath + "@1": size("001/*"), "/api/v1/streams": size("000/*"),
	} {
		if got := a.get(path); !strings.Contains(got, fmt.Sprintf(`"directory_bytes":%d,`, want)) &&
			!strings.Contains(got, fmt.Sprintf(`"directory_bytes":%d}`, want)) {
			t.Errorf("%s: want %d bytes in %s", path, want, got)
		}
	}
}

func FuzzCursor(f *testing.F) {
	f.Add(formatCursor(store.Cursor{{End: 5}, {End: 7}}, new(uint32(9))))
	f.Fuzz(func(t *testing.T, text string) {
		cursor, hash, err := parseCursor(text)
		if err != nil {
			return
		}
		if again, _, err := parseCursor(formatCursor(cursor, hash)); err != nil || !slices.Equal(again, cursor) {
			t.Errorf("%q became %v, then %v: %v", text, cursor, again, err)
		}
	})
}
