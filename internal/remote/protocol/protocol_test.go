package protocol

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// examples has at least one frame of each type, with a different value in each
// field.
func examples() []struct {
	name    string
	request uint64
	message Message
} {
	id := [16]byte([]byte("0123456789abcdef"))
	instance := [16]byte([]byte("ABCDEFGHIJKLMNOP"))
	return []struct {
		name    string
		request uint64
		message Message
	}{
		{"hello", 0, &Hello{Least: 1, Greatest: 2, Token: "secret"}},
		{"welcome", 0, &Welcome{Version: 1, ReadOnly: true, BodyMax: BodyMax, Pending: 1024, Server: id}},
		{"welcome moves", 0, &Welcome{Version: 1, Moves: true, BodyMax: BodyMax, Pending: 1024, Server: id}},
		{"open", 1, &Open{Producer: id, Instance: instance, Takeover: true, Name: "fills"}},
		{"open fresh", 1, &Open{Producer: id, Instance: instance, Fresh: true, Name: "fills"}},
		{"open bounded", 1, &Open{Producer: id, Instance: instance, Bounded: true, Stale: 500 * time.Millisecond, Name: "fills"}},
		{"opened", 1, &Opened{Handle: 1, Durability: stream.Os, ReadOnly: true, ID: id, Lineage: 2,
			First: 3, Published: 4, Durable: 5,
			Newest: 6, BatchMax: 7, Width: 16, Schema: []byte(`{"unit":"ns","fields":[]}`)}},
		{"append", 2, &AppendRecords{Handle: 1, Number: 2, Want: AnySeq, Count: 2, Chain: 3,
			TimeoutMillis: 4, Rows: bytes.Repeat([]byte{7}, 32)}},
		{"appended", 2, &Appended{First: 1, Durable: 2, Count: 3, Repeated: true}},
		{"end", 4, &End{Next: 1, Published: 2, Durable: 3, Lineage: 4}},
		{"end moves", 4, &End{Next: 1, Published: 2, Durable: 3, Lineage: 4, HasMoves: true, Moves: 5}},
		{"cancel", 5, Bare(TypeCancel)},
		{"grant", 5, &Grant{Bytes: 1 << 20}},
		{"ping", 0, Bare(TypePing)},
		{"pong", 0, Bare(TypePong)},
		{"goaway", 0, Bare(TypeGoAway)},
		{"error", 2, &Error{Code: CodeDropped, Unknown: true, Retry: true, A: 1, B: 2, Text: "retention"}},
		{"error leader", 2, &Error{Code: CodeNotLeader, Retry: true, Text: "10.0.0.2:7481"}},
		{"commit", 6, &Commit{Handle: 1, Action: ActionCommit, Value: 2, Name: "desk"}},
		{"commit moves", 6, &Commit{Handle: 1, Action: ActionCommit, Value: 2, HasMoves: true, Moves: 3, Name: "desk"}},
		{"stats", 7, &Stats{Handle: 1, JSON: []byte("{}")}},
		{"manage", 8, &Manage{JSON: []byte(`{"lead":2}`)}},
		{"span", 9, &Span{Handle: 1, Since: -2, Until: 3, From: 4, To: 5}},
		{"learn", 10, &Learn{Handle: 1, JSON: []byte(`{"field":"sym","texts":["BTC"]}`)}},
		{"call", 11, &Call{JSON: []byte(`{"op":"append"}`), Rows: []byte{1, 2}}},
		{"result", 11, &Result{Last: true, Data: []byte{1, 1, 0, 0, 0, '7'}}},
		{"release", 0, &Release{Handle: 3}},
		{"unique", 12, &Unique{Handle: 1, AllowGaps: true, Known: 2, Window: 3, Fields: []string{"a", "id"}}},
		{"welcome groups", 0, &Welcome{Version: 1, Groups: true, BodyMax: BodyMax, Pending: 1024, Server: id}},
		{"append group", 13, &AppendGroup{Handle: 1, Number: 2, Chain: 3, Counts: []uint32{1, 2},
			Rows: bytes.Repeat([]byte{7}, 48)}},
		{"appended group", 13, &AppendedGroup{Durable: 1, Remembered: 2, Outcomes: []Outcome{
			{Batches: 3, First: 4, Repeated: true}, {Batches: 5, First: 6},
			{Batches: 7, Error: &Error{Code: 8, Retry: true, Text: "aborted"}}}}},
		{"numbers", 0, &Numbers{Handle: 3, Fields: "account,qty"}},
		{"hello 2", 0, &Hello{Least: 2, Greatest: 2, Token: "secret"}},
		{"welcome all", 0, NewWelcome(1024)},
		{"open id fields", 1, &Open{Producer: id, Instance: instance, Takeover: true, IDFields: true, Name: "fills"}},
	}
}

// blank returns an empty message of a type, nil if it has none.
func blank(t Type) Message {
	switch t {
	case TypeHello:
		return &Hello{}
	case TypeWelcome:
		return &Welcome{}
	case TypeOpen:
		return &Open{}
	case TypeOpened:
		return &Opened{}
	case TypeAppend:
		return &AppendRecords{}
	case TypeAppended:
		return &Appended{}
	case TypeEnd:
		return &End{}
	case TypeGrant:
		return &Grant{}
	case TypeCancel, TypePing, TypePong, TypeGoAway:
		return Bare(t)
	case TypeError:
		return &Error{}
	case TypeCommit:
		return &Commit{}
	case TypeStats:
		return &Stats{}
	case TypeManage:
		return &Manage{}
	case TypeSpan:
		return &Span{}
	case TypeLearn:
		return &Learn{}
	case TypeCall:
		return &Call{}
	case TypeResult:
		return &Result{}
	case TypeRelease:
		return &Release{}
	case TypeUnique:
		return &Unique{}
	case TypeNumbers:
		return &Numbers{}
	case TypeAppendGroup:
		return &AppendGroup{}
	case TypeAppendedGroup:
		return &AppendedGroup{}
	}
	return nil
}

// TestGoldenFrames pins the bytes of the frames, and that they are read back.
func TestGoldenFrames(t *testing.T) {
	var text strings.Builder
	seen := make(map[Type]bool)
	for _, e := range examples() {
		frame := Append(nil, e.request, e.message)
		fmt.Fprintf(&text, "%s %s\n", e.name, hex.EncodeToString(frame))
		h, err := DecodeHeader(frame, BodyMax)
		if err != nil {
			t.Fatalf("%s: %v", e.name, err)
		}
		if h.Request != e.request || int(h.Length) != len(frame)-HeaderSize {
			t.Errorf("%s: header %+v", e.name, h)
		}
		got := blank(h.Type)
		if err := Decode(h, frame[HeaderSize:], got); err != nil {
			t.Fatalf("%s: %v", e.name, err)
		}
		if !reflect.DeepEqual(got, e.message) {
			t.Errorf("%s: decoded %+v, want %+v", e.name, got, e.message)
		}
		seen[h.Type] = true
	}
	for at := TypeHello; at <= TypeAppendedGroup; at++ {
		if !seen[at] && typeNames[at] != "" {
			t.Errorf("no example of %v", at)
		}
	}
	var want []byte
	// New frames get a new file.
	files := []string{"frames.golden", "calls.golden", "unique.golden", "groups.golden",
		"numbers.golden", "version2.golden"}
	for _, name := range files {
		frames, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		want = append(want, frames...)
	}
	if text.String() != string(want) {
		t.Errorf("frames have changed:\n%swant\n%s", text.String(), want)
	}
}

// TestEveryBit: no changed bit of a frame of records goes unnoticed.
func TestEveryBit(t *testing.T) {
	for _, e := range examples() {
		if !e.message.Type().summed() {
			continue
		}
		frame := Append(nil, e.request, e.message)
		for bit := range 8 * len(frame) {
			bad := bytes.Clone(frame)
			bad[bit/8] ^= 1 << (bit % 8)
			h, err := DecodeHeader(bad, BodyMax)
			if err == nil {
				err = Decode(h, bad[HeaderSize:], blank(e.message.Type()))
			}
			if !errors.Is(err, wire.ErrProtocol) && !errors.Is(err, wire.ErrChecksum) {
				t.Fatalf("%s, bit %d changed: %v", e.name, bit, err)
			}
		}
	}
}

func TestHeaderRefuses(t *testing.T) {
	good := Append(nil, 1, &Grant{Bytes: 1})
	for name, change := range map[string]func(b []byte){
		"length":   func(b []byte) { b[3] = 1 },
		"flags":    func(b []byte) { b[5] = 1 },
		"reserved": func(b []byte) { b[7] = 1 },
		"type":     func(b []byte) { b[4] = 0 },
	} {
		bad := bytes.Clone(good)
		change(bad)
		if _, err := DecodeHeader(bad, BodyMax); !errors.Is(err, wire.ErrProtocol) {
			t.Errorf("%s: %v, want ErrProtocol", name, err)
		}
	}
}

// TestErrorsCross: the engine's errors are themselves at the other end.
func TestErrorsCross(t *testing.T) {
	numbers := make(map[Code]bool)
	for _, c := range codes {
		if numbers[c.code] {
			t.Errorf("code %d has two errors", c.code)
		}
		numbers[c.code] = true
		sent := NewError(fmt.Errorf("%w: more", c.err))
		var got Error
		frame := Append(nil, 1, sent)
		h, err := DecodeHeader(frame, BodyMax)
		if err != nil {
			t.Fatal(err)
		}
		if err := Decode(h, frame[HeaderSize:], &got); err != nil {
			t.Fatal(err)
		}
		if !errors.Is(&got, c.err) {
			t.Errorf("code %d: %v is not %v", c.code, &got, c.err)
		}
		if unknown := errors.Is(&got, wire.ErrFateUnknown); unknown != errors.Is(c.err, stream.ErrPoisoned) {
			t.Errorf("%v: fate unknown is %v", c.err, unknown)
		}
	}
	var dropped *stream.DroppedError
	if err := error(NewError(&stream.DroppedError{From: 3, To: 5, Reason: "age"})); !errors.As(err,
		&dropped) || dropped.From != 3 || dropped.To != 5 || dropped.Reason != "age" {
		t.Errorf("dropped: %+v", dropped)
	}
	if long := NewError(errors.New(strings.Repeat("ä", 400))); len(long.Text) > textMax ||
		!strings.HasSuffix(long.Text, "ä") {
		t.Errorf("a long text is %d bytes, ending %q", len(long.Text), long.Text[len(long.Text)-2:])
	}
}

// FuzzDecode: no bytes make the decoder panic, and what it accepts it writes again
// so that it reads the same.
func FuzzDecode(f *testing.F) {
	for _, e := range examples() {
		f.Add(Append(nil, e.request, e.message))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) < HeaderSize {
			return
		}
		h, err := DecodeHeader(b, BodyMax)
		if err != nil || len(b)-HeaderSize < int(h.Length) {
			return
		}
		m := blank(h.Type)
		if m == nil || Decode(h, b[HeaderSize:HeaderSize+int(h.Length)], m) != nil {
			return
		}
		frame := Append(nil, h.Request, m)
		again := blank(h.Type)
		if h, err = DecodeHeader(frame, BodyMax); err == nil {
			err = Decode(h, frame[HeaderSize:], again)
		}
		if err != nil || !reflect.DeepEqual(m, again) {
			t.Fatalf("%x: %+v, then %+v, %v", b, m, again, err)
		}
	})
}
