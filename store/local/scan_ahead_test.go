package local_test

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// A long step of a typed scan is decoded on two goroutines. These tests show that the caller cannot tell.

// A segment has enough records for a helper, also in the larger parts of Scan.
const aheadCapacity, aheadRecords = 34_000, 3*34_000 + 500

type aheadFill struct {
	Seq     uint64
	TS      time.Time
	ID      string   `ledger:"id,char24"`
	Short   string   `ledger:"short,char8"`
	Raw     [16]byte `ledger:"raw,char16"`
	Account string   `ledger:"account,dict=u32"`
	Px      float64  `ledger:"px,scale=2"`
	Fee     *int64   `ledger:"fee,null=-1"`
	Note    string   `ledger:"-"`
}

// aheadFills have IDs of every length, some not in ASCII, and more accounts than one load of strings brings.
var aheadFills = sync.OnceValue(func() []aheadFill {
	r, fills := rand.New(rand.NewPCG(1, 159)), make([]aheadFill, aheadRecords)
	for i := range fills {
		f := &fills[i]
		f.Seq, f.TS, f.Px = uint64(i), time.Unix(1_791_800_000, int64(i)*77_777).UTC(), float64(r.IntN(999))/4
		f.ID, f.Short = strings.Repeat(strconv.Itoa(i)+"~!", 8)[:r.IntN(25)], "12345678"[:r.IntN(9)]
		f.Raw[0], f.Account = 'x', strconv.Itoa(i/20)
		if r.IntN(200) == 0 {
			f.ID, f.Account, f.Fee = "Zürich-"+strconv.Itoa(i), "", new(int64(i))
		}
	}
	return fills
})

// storeAhead writes the fills, and returns their directory. It leaves the process with two processors and no appends.
func storeAhead(t *testing.T, layout segment.Layout) string {
	t.Helper()
	old := runtime.GOMAXPROCS(2)
	t.Cleanup(func() { runtime.GOMAXPROCS(old) })
	dir := t.TempDir()
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	config := store.Config{Capacity: aheadCapacity, Durability: stream.Os, Layout: layout}
	fills, err := store.Ensure[aheadFill](t.Context(), db, "fills", config)
	for from := 0; from < aheadRecords && err == nil; from += aheadCapacity {
		_, err = fills.Append(t.Context(), aheadFills()[from:min(from+aheadCapacity, aheadRecords)])
	}
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	parallel.Synced.IsWithin(parallel.Now()+time.Hour, 0) // forgets the synced appends of other tests
	return dir
}

func bindAhead[T any](t *testing.T, dir string) (store.Typed[T], *store.Store) {
	t.Helper()
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() }) // a test may have closed it
	s, err := db.Open(t.Context(), "fills", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	typed, err := store.BindPartial[T](s)
	if err != nil {
		t.Fatal(err)
	}
	return typed, db
}

// awaitHelper waits for a helper to start, because a goroutine that has not run yet has no frame of its function.
func awaitHelper() bool {
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); runtime.Gosched() {
		if hasHelper() {
			return true
		}
	}
	return false
}

func hasHelper() bool {
	stacks := make([]byte, 1<<20)
	return strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "parallel.StartAhead")
}

// readAhead compares a scan with the fills, and changes each struct as a caller may. It calls visit after each batch.
func readAhead(t *testing.T, batches iter.Seq2[[]aheadFill, error], visit func(read int) bool) (read int, _ error) {
	t.Helper()
	for batch, err := range batches {
		if err != nil {
			return read, err
		}
		for i := range batch {
			got, want := batch[i], aheadFills()[read]
			isSameFee := reflect.DeepEqual(got.Fee, want.Fee)
			if got.Fee, want.Fee = nil, nil; got != want || !isSameFee {
				t.Fatalf("record %d is %+v, want %+v", read, batch[i], aheadFills()[read])
			}
			batch[i].ID, batch[i].Short, batch[i].Note, batch[i].Fee = "a", "b", "c", new(int64)
			read++
		}
		if !visit(read) {
			break
		}
	}
	return read, nil
}

func TestDecodingAheadKeepsTheRecords(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed, segment.Rows} {
		dir := storeAhead(t, layout)
		fills, _ := bindAhead[aheadFill](t, dir)
		for name, batches := range map[string]iter.Seq2[[]aheadFill, error]{
			"Scan":           fills.Scan(t.Context(), store.ScanRequest{}),
			"ScanReusing":    fills.ScanReusing(t.Context(), store.ScanRequest{}),
			"ConsumeReusing": fills.ConsumeReusing(t.Context(), "risk", store.ConsumeOptions{}),
		} {
			wasHelped := name == "ConsumeReusing" // its helper ends before each batch
			read, err := readAhead(t, batches, func(read int) bool {
				wasHelped = wasHelped || awaitHelper()
				return read < aheadRecords
			})
			if read != aheadRecords || err != nil || !wasHelped {
				t.Errorf("%s of %v: %d records, %v; with a helper: %v", name, layout, read, err, wasHelped)
			}
		}
	}
}

func TestDecodingAheadReportsDamageInOrder(t *testing.T) {
	second := filepath.Join("fills", segment.Name(aheadCapacity))
	t.Run("corrupt", func(t *testing.T) {
		dir := storeAhead(t, segment.Columns)
		file, err := os.OpenFile(filepath.Join(dir, second), os.O_WRONLY, 0)
		if err == nil {
			_, err = file.WriteAt([]byte("damage"), 1<<20)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		fills, _ := bindAhead[aheadFill](t, dir)
		read, err := readAhead(t, fills.ScanReusing(t.Context(), store.ScanRequest{}), func(int) bool { return true })
		if read != aheadCapacity || !errors.Is(err, stream.ErrCorrupt) {
			t.Errorf("%d records before %v", read, err)
		}
	})
	t.Run("truncated under its mapping", func(t *testing.T) {
		if runtime.GOOS == "windows" {
			t.Skip("Windows does not truncate a mapped file")
		}
		dir := storeAhead(t, segment.Columns)
		fills, _ := bindAhead[aheadFill](t, dir)
		read, err := readAhead(t, fills.ScanReusing(t.Context(), store.ScanRequest{}), func(read int) bool {
			return read <= aheadCapacity || os.Truncate(filepath.Join(dir, second), 0) == nil
		})
		if read <= aheadCapacity || read >= 2*aheadCapacity || !errors.Is(err, stream.ErrFault) {
			t.Errorf("%d records before %v", read, err)
		}
	})
}

func TestDecodingAheadLeavesNothingBehind(t *testing.T) {
	dir := storeAhead(t, segment.Columns)
	for name, end := range map[string]func(cancel func()) bool{
		"break":            func(func()) bool { return false },
		"a panic":          func(func()) bool { panic("in the caller's loop") },
		"an ended context": func(cancel func()) bool { cancel(); return true },
	} {
		fills, db := bindAhead[aheadFill](t, dir)
		wasHelped := false
		func() {
			defer func() { _ = recover() }()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			_, _ = readAhead(t, fills.ScanReusing(ctx, store.ScanRequest{}), func(int) bool {
				wasHelped = wasHelped || awaitHelper()
				return end(cancel)
			})
		}()
		if err := db.Close(); err != nil || !wasHelped {
			t.Errorf("%s: Close returns %v; with a helper: %v", name, err, wasHelped)
		}
		for hasHelper() { // the runtime lists a goroutine for a moment after its end
			runtime.Gosched()
		}
		mappings, _ := os.ReadFile("/proc/self/maps") // empty where there is none
		if strings.Contains(string(mappings), dir) {
			t.Errorf("%s: a file is still mapped", name)
		}
	}
}

// A countedText counts its calls without a lock, so the race detector would find a second goroutine.
type countedText string

var textCalls int

func (c countedText) MarshalText() ([]byte, error) { return []byte(c), nil }

func (c *countedText) UnmarshalText(text []byte) error {
	textCalls++
	*c = countedText(text)
	return nil
}

// scansAlone reports whether a scan yields its records without a helper.
func scansAlone[T any](t *testing.T, dir string, r store.ScanRequest) bool {
	t.Helper()
	typed, _ := bindAhead[T](t, dir)
	isAlone := true
	for _, err := range typed.ScanReusing(t.Context(), r) {
		if err != nil {
			t.Fatal(err)
		}
		isAlone = isAlone && !hasHelper()
	}
	return isAlone
}

func TestSomeScansDecodeAlone(t *testing.T) {
	dir := storeAhead(t, segment.Columns)
	one := store.ScanRequest{Limit: aheadCapacity}
	type withMethods struct {
		TS time.Time
		ID countedText `ledger:"id,char24"`
	}
	type large struct {
		TS    time.Time
		ID    string     `ledger:"id,char24"`
		Notes [4096]byte `ledger:"-"`
	}
	if scansAlone[aheadFill](t, dir, one) {
		t.Fatal("an ordinary scan has no helper")
	}
	if !scansAlone[withMethods](t, dir, one) || textCalls == 0 {
		t.Errorf("a type with methods has a helper, or none of its %d calls", textCalls)
	}
	if !scansAlone[large](t, dir, one) {
		t.Error("a large type has a helper, and so many batches in memory")
	}
	if !scansAlone[aheadFill](t, dir, store.ScanRequest{Limit: 10_000}) {
		t.Error("a short scan has a helper")
	}
	runtime.GOMAXPROCS(1)
	if !scansAlone[aheadFill](t, dir, one) {
		t.Error("a scan on one processor has a helper")
	}
	runtime.GOMAXPROCS(2)
	parallel.Synced.Note(parallel.Now() + time.Hour) // so that the scan cannot outlast the memory of this append
	defer parallel.Synced.IsWithin(parallel.Now()+2*time.Hour, 0)
	if !scansAlone[aheadFill](t, dir, one) {
		t.Error("a scan beside synced appends has a helper")
	}
}
