package command

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
)

var examples = []Command{
	{Kind: Append, Stream: 3, Body: []byte("records")},
	{Kind: Append, Stream: 1, Producer: [16]byte{1, 15: 2}, Number: 7, Sum: 8, Body: []byte{}},
	{Kind: Append, Stream: 1, At: 0, HasAt: true, Body: []byte{1}},
	{Kind: Append, Stream: 1, Producer: [16]byte{9}, Number: 1 << 60, Sum: 1, At: 5, HasAt: true, Body: []byte{1, 2}},
	{Kind: Append, Stream: 2, Packed: true, At: 4, HasAt: true, Body: []byte("packed")},
	{Kind: Create, Body: []byte("{}")},
	{Kind: Seal, Stream: 2, Body: []byte{}},
	{Kind: Append, Stream: 1, Producer: [16]byte{9}, Number: 3, Group: NewGroup(2).Add(1, 4).Add(2, 5),
		Body: []byte{1, 2, 3}},
}

func entryOf(commands []Command) []byte {
	b := make([]byte, EntryHead)
	Begin(b, 42)
	for _, c := range commands {
		at := len(b)
		if b = c.Append(b); len(b)-at != c.Size() {
			panic("Size is wrong")
		}
	}
	return b
}

func commandsOf(entry []byte) (all []Command, err error) {
	for c, err := range All(entry) {
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

func TestRoundTrip(t *testing.T) {
	entry := entryOf(examples)
	got, err := commandsOf(entry)
	if err != nil || !reflect.DeepEqual(got, examples) {
		t.Errorf("%+v, %v, want %+v", got, err, examples)
	}
	if clock, err := Clock(entry); clock != 42 || err != nil {
		t.Errorf("clock %d, %v", clock, err)
	}
}

// TestGolden pins the bytes: entries in the logs of older releases must keep their meaning.
func TestGolden(t *testing.T) {
	const want = "2a00000000000000" +
		"01030000010000000200000009000000000000000000000000000000" +
		"0000000000001000010000000000000005000000000000000102"
	c := examples[3]
	c.Number, c.Sum = 1<<52, 1
	if got := hex.EncodeToString(entryOf([]Command{c})); got != want {
		t.Errorf("the entry is\n%s, want\n%s", got, want)
	}
}

func TestMalformed(t *testing.T) {
	good := entryOf(examples[3:4])
	for i := range good {
		if i == EntryHead { // an entry without a command is one
			continue
		}
		if _, err := commandsOf(good[:i]); !errors.Is(err, ErrMalformed) {
			t.Errorf("cut at %d: %v", i, err)
		}
	}
	for _, at := range []int{0, 1, 3} { // byte 2 of an append is its schema version
		bad := bytes.Clone(good)
		bad[EntryHead+at] |= 0x80
		if _, err := commandsOf(bad); !errors.Is(err, ErrMalformed) {
			t.Errorf("byte %d changed: %v", at, err)
		}
	}
}

// FuzzAll: any bytes give commands or an error, and the commands give the bytes again.
func FuzzAll(f *testing.F) {
	f.Add(entryOf(examples))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		all, err := commandsOf(b)
		if err != nil {
			return
		}
		clock, _ := Clock(b)
		again := entryOf(all)
		Begin(again, clock)
		if !bytes.Equal(again, b) {
			t.Errorf("%x becomes %x", b, again)
		}
	})
}

func TestGoldenGroup(t *testing.T) {
	const want = "2a00000000000000" + "014100000100000003000000" +
		"09000000000000000000000000000000" + "0300000000000000" + "0000000000000000" +
		"02000000" + "010000000400000000000000" + "020000000500000000000000" + "010203"
	if got := hex.EncodeToString(entryOf(examples[7:8])); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
