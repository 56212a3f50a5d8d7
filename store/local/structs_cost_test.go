package local_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

type costFill struct {
	TS      time.Time
	Expires time.Time `ledger:"expires_ts"`
	ID      string    `ledger:"id,char24"`
	Sym     string    `ledger:"sym,dict=u16"`
	Account string    `ledger:"account,dict=u32"`
	Qty     int
	Side    uint8
}

func costFills(t *testing.T) store.Typed[costFill] {
	t.Helper()
	db, err := local.Open(t.TempDir(), local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() }) // the test has its result
	fills, err := store.Ensure[costFill](t.Context(), db, "fills", store.Config{Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	return fills
}

// A single record and a batch are converted by different loops, and unusual values leave both.
func TestBatchesAndSinglesAreConvertedAlike(t *testing.T) {
	fills, random := costFills(t), rand.New(rand.NewPCG(83, 2))
	texts := []string{"", "A", "ORDER-0001", "ORDER-0001-OF-24-LETTERS", "Zürich-Börse", "SEVENTEEN-LETTERS"}
	text := func() string { return texts[random.IntN(len(texts))] }
	values := make([]costFill, 500)
	for i := range values {
		values[i] = costFill{TS: time.Unix(0, int64(i)).UTC(), ID: text(), Sym: text(), Account: text(),
			Qty: random.IntN(200) - 100, Side: uint8(i)}
		if random.IntN(2) == 0 {
			values[i].Expires = time.Unix(int64(1+i), 0).UTC()
		}
	}
	together, err := fills.Encode(t.Context(), nil, values)
	var singly []byte
	for i := 0; i < len(values) && err == nil; i++ {
		singly, err = fills.Encode(t.Context(), singly, values[i:i+1])
	}
	if err != nil || !bytes.Equal(together, singly) {
		t.Fatalf("the records differ, or %v", err)
	}
	if _, err := fills.Append(t.Context(), values); err != nil {
		t.Fatal(err)
	}
	for batch, err := range fills.Scan(t.Context(), store.ScanRequest{}) {
		if err != nil {
			t.Fatal(err)
		}
		for _, got := range batch {
			if got != values[0] {
				t.Fatalf("read %+v, want %+v", got, values[0])
			}
			values = values[1:]
		}
	}
	if len(values) > 0 {
		t.Errorf("%d records were not read", len(values))
	}
}

// IDs share allocations, which must be small: a program may keep one ID of many.
func TestKeptIDsHoldLittleMemory(t *testing.T) {
	const records, every = 100_000, 1000
	fills := costFills(t)
	values := make([]costFill, records)
	for i := range values {
		values[i] = costFill{TS: time.Unix(1, 0), ID: fmt.Sprintf("ORDER-%014d", i)}
	}
	if _, err := fills.Append(t.Context(), values); err != nil {
		t.Fatal(err)
	}
	var kept []string
	read := 0
	for batch, err := range fills.Scan(t.Context(), store.ScanRequest{}) {
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range batch {
			if read%every == 0 {
				kept = append(kept, f.ID)
			}
			read++
		}
	}
	for i, id := range kept {
		if id != values[i*every].ID {
			t.Fatalf("the kept ID %d has become %q", i*every, id)
		}
	}
	if err := fills.Stream().Close(); err != nil { // which ends its background work
		t.Fatal(err)
	}
	with := liveBytes()
	runtime.KeepAlive(kept)
	if held := with - liveBytes(); held > 500_000 {
		t.Errorf("%d IDs hold %d bytes", records/every, held)
	}
}

func liveBytes() int64 {
	for range 3 { // pools take two collections to empty
		runtime.GC()
	}
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestSingleAppendAllocatesOnlyItsResult(t *testing.T) {
	fills := costFills(t)
	one := []costFill{{TS: time.Unix(1, 0), ID: "ORDER-0001", Sym: "ACME", Account: "DESK"}}
	allocations := testing.AllocsPerRun(1000, func() {
		if _, err := fills.Append(t.Context(), one); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 1 {
		t.Errorf("%v allocations for each append", allocations)
	}
}
