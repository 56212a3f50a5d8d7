package state

import (
	"errors"
	"reflect"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/schema"
)

func TestEvidenceFrames(t *testing.T) {
	fields, err := schema.New(schema.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	s := &State{Level: LevelChanges}
	st := s.newStream(Definition{Name: "orders", ID: "0123456789abcdef0123456789abcdef", Schema: fields, Capacity: 8,
		Layout: "columns"})
	const size = 25 // of a frame with one byte
	for i, x := range []struct {
		frame Frame
		want  error
	}{
		{Frame{1, 0, []byte{1}}, ErrLevel},
		{Frame{1, size, []byte{1}}, ErrEvidenceMoved},
		{Frame{1, 0, nil}, command.ErrMalformed},
		{Frame{0, 0, []byte{1}}, command.ErrMalformed},
		{Frame{1, 0, []byte{1}}, nil},
		{Frame{1, 0, []byte{1}}, ErrEvidenceMoved},
		{Frame{1, size, []byte{2}}, nil},
		{Frame{3, 2 * size, []byte{3}}, ErrEvidenceMoved},
		{Frame{3, 0, []byte{3}}, nil},
		{Frame{1, 2 * size, []byte{4}}, ErrEvidenceMoved},
		{Frame{2, 0, []byte{4}}, ErrEvidenceMoved},
	} {
		if o := s.Do(command.Command{Kind: command.Evidence, Stream: 1, Body: x.frame.Encode()}); !errors.Is(o.Err, x.want) {
			t.Errorf("frame %d: got %v, want %v", i, o.Err, x.want)
		}
		s.Level = LevelEvidence
	}
	b, err := s.Encode()
	if err == nil {
		s, err = Decode("checkpoint", b)
	}
	if err != nil {
		t.Fatal(err)
	}
	got := s.Stream("orders").Evidence
	if !reflect.DeepEqual(got, st.Evidence) || len(got.Logs) != 2 || got.Logs[0].Length != 2*size {
		t.Errorf("after a reload: %+v", got)
	}
}
