package server

import (
	"bytes"
	"fmt"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// callProbes returns probes of the operations. None changes records or strings.
func callProbes() []probe {
	call := func(needs, op, arguments, want string, refusal error) probe {
		var r protocol.Result
		return probe{needs, &protocol.Call{JSON: fmt.Appendf(nil, `{"op":%q,"name":"a"%s}`, op, arguments)}, &r,
			func() bool { return bytes.Contains(r.Data, []byte(want)) }, refusal}
	}
	mismatch := call("w", "append", `,"at":9`, "", stream.ErrSeqMismatch)
	mismatch.request.(*protocol.Call).Rows = make([]byte, 40)
	var first protocol.Result // a short scan has its three records in its only frame
	short := probe{"r", &protocol.Call{JSON: []byte(`{"op":"scan","name":"a","scan":{}}`)}, &first,
		func() bool { return first.Last && len(first.Data) > 3*40 }, nil}
	return []probe{
		mismatch,
		short,
		call("", "list", "", "[", nil),
		call("", "list", `,"unknown":1`, "", stream.ErrOption),
		call("rw", "open", "", `"batch_max"`, nil),
		call("w", "open", `,"write":true`, `"batch_max"`, nil),
		call("rw", "dictionary", "", `"tag"`, nil),
		call("rw", "entry", `,"field":"sym","text":"absent"`, `"code":0`, nil),
		call("r", "scan", `,"scan":{"follow":true}`, "\x03\x30", nil),
		call("r", "query", `,"query":{"name":"candles","args":{"every":"1h","follow":"1"}}`, `"resume"`, nil),
		call("r", "scan", `,"scan":{"follow":true},"arrow":{}`, "\x03\x30", nil),
		call("", "list", `,"arrow":{}`, "", stream.ErrOption),
		call("r", "describe", "", `"NextSeq":3`, nil),
		call("r", "segments", "", `"Count":3`, nil),
		call("r", "imports", "", "null", nil),
		call("w", "intern", `,"field":"none","entries":[{"text":"A"}]`, "", stream.ErrOption),
		call("w", "sync", "", "", nil),
		call("w", "producer", `,"producer":[7]`, "0", nil),
		call("w", "producer_end", `,"producer":[7]`, "0", nil),
		call("m", "remove", `,"name":"z"`, "", stream.ErrNotFound),
		call("m", "seal", `,"name":"b"`, `"End"`, nil),
		call("m", "compact", `,"name":"b"`, "", stream.ErrNotCompacted),
		call("r", "evidence", `,"evidence":{"do":"status"}`, "", evidence.ErrDisabled),
		call("r", "evidence", `,"evidence":{"do":"log"}`, "", evidence.ErrDisabled),
		call("r", "evidence", `,"evidence":{"do":"prove"}`, "", evidence.ErrDisabled),
		call("m", "evidence", `,"evidence":{"do":"new-generation"}`, "", stream.ErrOption),
		call("m", "alter", `,"change":{"Tier":""}`, "", stream.ErrOption),
	}
}

// failureOf returns the error with which a Result starts, if any.
func failureOf(m protocol.Message) error {
	if r, ok := m.(*protocol.Result); ok {
		var f wirecall.Failure
		if item, _, _ := wirecall.Cut(r.Data); item.Kind == wirecall.KindFailure && item.JSON(&f) == nil {
			return &f
		}
	}
	return nil
}

func TestAppendRoleSuffices(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		s.grant("feed append a")
		ctx := bounded(t)
		a, err := s.dial("feed").Store().Open(ctx, "a", store.OpenOptions{Write: true})
		check(t, err)
		codes, err := a.Intern(ctx, "sym", "A")
		check(t, err)
		done, err := a.Append(ctx, rows(a.Schema(), 0, 1))
		if check(t, err); codes[0] != 1 || done[0].First != 3 {
			t.Errorf("got %v and %v", codes, done)
		}
		_, err = a.Verify(ctx, nil)
		wantError(t, "verify", err, ErrAccess)
	})
}

func TestScanEndsWithRole(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	s.grant("desk read a")
	a, err := s.dial("desk").Store().Open(bounded(t), "a", store.OpenOptions{})
	check(t, err)
	for _, err = range a.Scan(bounded(t), store.ScanRequest{Follow: true}) {
		s.grant("desk append a")
	}
	wantError(t, "scan", err, ErrAccess)
}
