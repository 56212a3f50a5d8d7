package verify_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// fields is a schema with padding and every width: 45 bytes of values, 48 wide.
func fields(t testing.TB) *schema.Schema {
	t.Helper()
	return theFields()
}

func theFields() *schema.Schema {
	return must(schema.New(schema.Microsecond,
		schema.Field{Name: "px", Kind: schema.I32, Scale: 2}, schema.Field{Name: "id", Kind: schema.U64},
		schema.Field{Name: "sym", Kind: schema.U16}, schema.Field{Name: "side", Kind: schema.U8},
		schema.Field{Name: "d", Kind: schema.I8}))
}

// records makes n records whose values tell their number; ts goes back at times.
func records(s *schema.Schema, first, n int) []byte {
	w := s.Width()
	b := make([]byte, n*w)
	for i := range n {
		r, v := b[i*w:], first+i
		schema.PutSeq(r, uint64(v))
		schema.PutTime(r, 1_700_000_000_000_000+int64(v*1000-v%3*1500))
		binary.LittleEndian.PutUint32(r[16:], uint32(-v*7))
		binary.LittleEndian.PutUint64(r[24:], uint64(v/512)<<60|uint64((v+16)/32)) // packed in any run of 32
		binary.LittleEndian.PutUint16(r[32:], uint16(v*257))
		r[34], r[35] = byte(v), byte(-v)
	}
	return b
}

var apply = verify.RepairOptions{Apply: true}

// A kind of stream that tests are run on.
type kind struct {
	durability stream.Durability
	layout     segment.Layout
	records    int  // appended, in batches of 1 to 5
	closed     bool // or the process died
	retained   int  // records that retention took
	early      bool // a segment was sealed at record 12
}

func (k kind) String() string {
	end := "killed"
	if k.closed {
		end = "closed"
	}
	return fmt.Sprintf("%v,%v,%d,%s,retained=%d,early=%v", k.durability, k.layout, k.records,
		end, k.retained, k.early)
}

const capacity = 8

// capacity is how many records a segment has: a packed one needs more to be worth it.
func (k kind) capacity() int {
	if k.layout == segment.Packed {
		return 4 * capacity
	}
	return capacity
}

func kinds() []kind {
	return []kind{
		{stream.Commit, segment.Columns, 27, true, 0, false},
		{stream.Commit, segment.Columns, 27, false, 0, false},
		{stream.Commit, segment.Rows, 24, true, 8, false},
		{stream.Commit, segment.Columns, 0, true, 0, false},
		{stream.Sealed, segment.Columns, 30, true, 16, false},
		{stream.Sealed, segment.Rows, 21, false, 0, false},
		{stream.Os, segment.Columns, 29, true, 8, false},
		{stream.Os, segment.Columns, 13, false, 0, false},
		{stream.Os, segment.Rows, 3, true, 0, false},
		{stream.Sealed, segment.Columns, 27, true, 0, true},
		{stream.Commit, segment.Packed, 75, true, 0, false},
		{stream.Os, segment.Packed, 101, false, 0, false},
	}
}

// make makes a stream of the kind and returns its directory and its records.
func (k kind) make(t testing.TB) (dir string, rows []byte) {
	t.Helper()
	return k.makeIn(t.TempDir()), records(fields(t), 0, k.records)
}

// makeIn makes a stream of the kind in a folder of parent.
func (k kind) makeIn(parent string) (dir string) {
	dir = filepath.Join(parent, "s")
	s := theFields()
	st := must(stream.Create(dir, stream.Options{Schema: s, Capacity: k.capacity(),
		Durability: k.durability, Layout: k.layout,
		Now: func() time.Time { return time.UnixMilli(1_700_000_000_000) }}))
	for at, n := 0, 1; at < k.records; at, n = at+n, n%5+1 {
		n = min(n, k.records-at)
		if k.early && at < 12 {
			n = min(n, 12-at)
		}
		fits := n
		if k.durability != stream.Commit { // which would end the segment early
			fits = min(n, k.capacity()-at%k.capacity())
		}
		must2(st.Append(records(s, at, fits)))
		must2(st.Append(records(s, at+fits, n-fits)))
		if at == 0 {
			settle(st) // with both journals ready, they take turns, so that one keeps the last sealed segment
		}
		if k.early && at+n == 12 {
			check(st.Seal())
		}
	}
	if k.layout == segment.Packed && k.records >= k.capacity() {
		settle(st)
		if h := must(segment.DecodeHeader(must(os.ReadFile(filepath.Join(dir, segment.Name(0)))))); h.Version != 3 {
			panic("the first segment isn't packed")
		}
	}
	if k.retained > 0 {
		settle(st)
		must(st.Retain(retention.Policy{BeforeSeq: uint64(k.retained)}, false))
	}
	if k.closed {
		check(st.Close())
		return dir
	}
	settle(st)
	died := filepath.Join(parent, "died")
	copyDir(died, dir)
	check(st.Close())
	return died
}

// settle waits until all full segments are sealed, and the writer counts on their
// files.
func settle(st *stream.Stream) {
	stream.Internal(access.Key{}).AwaitIdle(st)
	if must(st.Stats()).Sealing > 0 {
		panic("segments are not sealed")
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// copyDir copies the files of a stream as a kill between two of its operations
// leaves them. A live stream must be settled first.
func copyDir(to, from string) {
	check(os.RemoveAll(to))
	check(os.MkdirAll(to, 0o750))
	check(copyFiles(to, from, names(from)))
}

func copyFiles(to, from string, names []string) error {
	for _, name := range names {
		if strings.HasSuffix(name, ".tmp") {
			return fs.ErrNotExist // soon
		}
		b, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return err
		}
		write(filepath.Join(to, name), b)
	}
	return nil
}

// names lists the regular files of a directory.
func names(dir string) (out []string) {
	for _, e := range must(os.ReadDir(dir)) {
		if e.Type().IsRegular() {
			out = append(out, e.Name())
		}
	}
	return out
}

func write(path string, b []byte) { check(os.WriteFile(path, b, 0o640)) }

// tree is the content of every file under dir.
func tree(dir string) map[string]string {
	m := map[string]string{}
	check(filepath.WalkDir(dir, func(p string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			m[must(filepath.Rel(dir, p))] = string(must(os.ReadFile(p)))
		}
		return err
	}))
	delete(m, "LOCK") // on Windows, this empty file stands for the lock of the directory
	return m
}

func report(t testing.TB, dir string) *verify.Report {
	t.Helper()
	r, err := verify.Stream(context.Background(), dir)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// scanDir reports on a stream in memory.
func scanDir(t testing.TB, m memory) *verify.Report {
	t.Helper()
	r, err := verify.StreamOn(context.Background(), m, "s", nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// text lists problems and notes, a line each.
func text(r *verify.Report) string {
	var b strings.Builder
	for _, p := range r.Problems {
		fmt.Fprintln(&b, p)
	}
	for _, n := range r.Notes {
		fmt.Fprintf(&b, "note: %s: %s\n", n.File, n.Detail)
	}
	return b.String()
}

// clean fails the test if the stream has problems.
func clean(t testing.TB, dir string) *verify.Report {
	t.Helper()
	r := report(t, dir)
	if !r.OK {
		t.Fatalf("not clean:\n%s", text(r))
	}
	return r
}

// readAll opens the stream and returns its records and the next number.
func readAll(t testing.TB, dir string) (rows []byte, first, next uint64) {
	t.Helper()
	st, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	v := must(st.Snapshot())
	first, next = uint64(v.First()), uint64(v.End())
	for seq := v.First(); seq < v.End(); seq++ {
		if rows, err = v.Get(rows, seq); err != nil && !errors.Is(err, stream.ErrDropped) {
			t.Fatalf("get %d: %v", seq, err)
		}
	}
	check(v.Close())
	check(st.Close())
	return rows, first, next
}

// unproven reports whether a range is the last frame of a journal that nothing
// proves: it is not synced and no mark follows it.
func (k kind) unproven(file string, r verify.Range) bool {
	return !k.closed && k.durability != stream.Commit && strings.HasPrefix(file, "journal") && r.Offset >= 4096
}

func keepRecords(n uint64) retention.Policy { return retention.Policy{KeepRecords: n} }

// laterJSON gives a small file the next version, and its checksum.
func laterJSON(b []byte) []byte {
	b = bytes.Replace(b, []byte(`"version": 1`), []byte(`"version": 99`), 1)
	sumSmall(b)
	return b
}

// sumSmall puts the checksum into a small file.
func sumSmall(b []byte) {
	at := bytes.LastIndex(b, []byte(`"crc": "`)) + len(`"crc": "`)
	sum := crc32.Update(crc32.ChecksumIEEE(b[:at]), crc32.IEEETable, b[at+8:])
	copy(b[at:], fmt.Sprintf("%08x", sum))
}

// sumCursors puts the checksum into a cursors page.
func sumCursors(b []byte) {
	binary.LittleEndian.PutUint32(b[40:], crc32.Checksum(b[:40], crc32.MakeTable(crc32.Castagnoli)))
}
