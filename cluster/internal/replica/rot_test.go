package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// rotBench is a node on a real disk, whose stream has the records [0, 8) in a file and [8, 11) in its journal;
// their values are from v on.
func rotBench(t *testing.T, v byte, layout segment.Layout) (p peer, s *state.State, file string) {
	t.Helper()
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	definition, err := json.Marshal(state.Definition{Name: "orders", ID: fmt.Sprintf("%032x", 1), Schema: sch, Capacity: 8, Layout: layout.String()})
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	p, s = peer{disk.OS(), New(disk.OS(), root, stream.OpenOptions{})}, &state.State{Level: state.LevelMax}
	t.Cleanup(func() { _ = p.store.Close() })
	p.apply(t, s, []command.Command{{Kind: command.Create, Body: definition}, {Kind: command.Append, Stream: 1, Body: values(sch, v, 8)},
		{Kind: command.Seal, Stream: 1}, {Kind: command.Append, Stream: 1, Body: values(sch, v+8, 3)}})
	return p, s, filepath.Join(root, "orders", "00000000000000000000.seg")
}

func values(s *schema.Schema, v byte, n int) []byte {
	b := make([]byte, n*s.Width())
	for i := range n {
		b[i*s.Width()+16] = v + byte(i)
	}
	return b
}

// rows reads a stream's records as another node gets them, but for their numbers.
func rows(snap *stream.Snapshot, err error) (all []byte, _ error) {
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	for b, err := range snap.Range(0, snap.End()) {
		if err != nil {
			return nil, err
		}
		rows, err := b.Rows(nil)
		if err != nil {
			return nil, err
		}
		for i := 0; i < len(rows); i += snap.Schema().Width() {
			all = append(all, rows[i+16])
		}
	}
	return all, nil
}

// TestSendRotten: what has changed in a file since somebody read it isn't sent to other nodes, neither as the
// file nor as records.
func TestSendRotten(t *testing.T) {
	p, _, file := rotBench(t, 1, segment.Columns)
	st := p.store.Stream(1)
	if all, err := rows(st.Snapshot()); err != nil || len(all) != 11 {
		t.Fatalf("%d records, %v", len(all), err)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	at := int64(bytes.LastIndex(b, []byte{3, 0, 0, 0, 0, 0, 0, 0, 4})) // of the third price
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err == nil {
		_, err = f.WriteAt([]byte{77}, at)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := SendRows(st, 0, 11, io.Discard); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("the records are sent: %v", err)
	}
	if err := SendFile(t.Context(), p.fsys, st, filepath.Base(file), io.Discard); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("the file is sent: %v", err)
	}
	if err := SendRows(st, 8, 11, io.Discard); err != nil {
		t.Errorf("records of the journal: %v", err)
	}
}

// TestFetchOthers: a node takes no file that isn't the one that the others agreed on, however valid.
func TestFetchOthers(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		t.Run(layout.String(), func(t *testing.T) { fetchOthers(t, layout) })
	}
}

func fetchOthers(t *testing.T, layout segment.Layout) {
	right, s, _ := rotBench(t, 1, layout)
	wrong, _, _ := rotBench(t, 100, layout)
	s.Members = state.Members{NextID: 3, All: []state.Member{{ID: 1}, {ID: 2}}, Conf: state.Conf{Voters: []uint64{1, 2}}}
	for _, node := range []uint64{1, 2} {
		files, end, err := right.store.Sums(1, 0, 10)
		if err != nil || len(files) != 1 {
			t.Fatalf("%d files, %v", len(files), err)
		}
		body, err := json.Marshal(state.Report{Node: node, Files: files, End: end})
		if o := s.Do(command.Command{Kind: command.Sums, Stream: 1, Body: body}); errors.Join(err, o.Err) != nil {
			t.Fatal(err, o.Err)
		}
	}
	want := s.Stream("orders")
	if got := wrong.store.Others(want); len(got) != 1 || got[0] != 0 {
		t.Errorf("a node with another file finds %d", got)
	}
	if got := right.store.Others(want); len(got) > 0 {
		t.Errorf("a node with the agreed file finds %d", got)
	}
	node := New(disk.OS(), t.TempDir(), stream.OpenOptions{})
	if err := node.Fetch(t.Context(), wrong, want); !errors.Is(err, ErrDiverged) {
		t.Errorf("from a node with another file: %v", err)
	}
	if err := errors.Join(node.Fetch(t.Context(), right, want), node.Open(want)); err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	if all, err := rows(node.Stream(1).Snapshot()); err != nil || !bytes.Equal(all, []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}) {
		t.Errorf("%d, %v", all, err)
	}
}

// TestManifestSizes: another node hears of each file's own size, whatever the layout.
func TestManifestSizes(t *testing.T) {
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		p, s, _ := rotBench(t, 1, layout)
		st := s.Stream("orders")
		st.Capacity = 4096
		err := p.store.Alter(st)
		if err == nil {
			err = errors.Join(p.store.Append(1, 11, values(st.Schema, 1, 3000)), p.store.Seal(1, 3011))
		}
		m, merr := p.Manifest(t.Context(), "")
		if err = errors.Join(err, merr); err != nil || len(m.Files) != 3 {
			t.Fatalf("%v: %d files, %v", layout, len(m.Files), err)
		}
		for _, f := range m.Files {
			if x, err := os.Stat(filepath.Join(p.store.Dir("orders"), f.Name)); err != nil || x.Size() != f.Size {
				t.Errorf("%v: %s has %d bytes, %v", layout, f.Name, f.Size, err)
			}
		}
	}
}

// TestReaderAfterCut: whoever reads a stream while it is cut, and gets the log's records, sees those, also if
// it is as long as before and goes on no further.
func TestReaderAfterCut(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no file is renamed there that somebody reads")
	}
	p, s, _ := rotBench(t, 100, segment.Columns)
	r, err := stream.OpenReader(p.store.Dir("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if all, err := rows(r.Snapshot()); err != nil || len(all) != 11 || all[0] != 100 {
		t.Fatalf("%d, %v", all, err)
	}
	st := s.Stream("orders")
	if err := errors.Join(p.store.Close(), p.store.Cut(&BadError{Name: "orders"}), p.store.Open(st.Empty())); err != nil {
		t.Fatal(err)
	}
	err = p.store.Append(1, 0, values(st.Schema, 1, 8))
	if err := errors.Join(err, p.store.Seal(1, 8), p.store.Append(1, 8, values(st.Schema, 9, 3))); err != nil {
		t.Fatal(err)
	}
	if all, err := rows(r.Snapshot()); err != nil || !bytes.Equal(all, []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}) {
		t.Errorf("%d, %v", all, err)
	}
}
