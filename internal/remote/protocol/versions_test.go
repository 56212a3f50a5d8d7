package protocol

import (
	"errors"
	"reflect"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func decodeBody(m Message, body []byte) (Message, error) {
	got := blank(m.Type())
	return got, got.decode(body)
}

func TestVersionFields(t *testing.T) {
	for _, m := range []Message{
		&Welcome{Version: 1, Versions: true},
		&Open{Name: "fills", History: true},
		&Open{Name: "fills", Tagged: true},
		&Open{Name: "fills@3", Stream: [16]byte{1}, Tagged: true, Tag: 0x01020304, History: true},
		&Opened{Schema: []byte("{}"), History: []byte("[]")},
	} {
		if got, err := decodeBody(m, m.appendBody(nil)); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("got %+v, %v, want %+v", got, err, m)
		}
	}
	for _, m := range []Message{&Open{Tagged: true}, &Opened{Schema: []byte("{}"), History: []byte("[")}} {
		body := m.appendBody(nil)
		if _, err := decodeBody(m, body[:len(body)-1]); !errors.Is(err, wire.ErrProtocol) {
			t.Errorf("%+v without its last byte: %v", m, err)
		}
	}
}

func TestSchemaErrors(t *testing.T) {
	for _, all := range [][]error{
		{stream.ErrSchemaChanged},
		{stream.ErrOption, schema.ErrNeedsMigration},
		{stream.ErrOption, stream.ErrSchemaMismatch},
	} {
		got := NewError(errors.Join(all...))
		for _, want := range all {
			if !errors.Is(got, want) {
				t.Errorf("code %d is not %v", got.Code, want)
			}
		}
	}
}
