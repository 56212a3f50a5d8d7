package protocol

import (
	"errors"
	"reflect"
	"testing"

	"example.com/ledger/wire"
)

func TestHorizonMessages(t *testing.T) {
	commit := &Commit{Action: ActionCommit, Value: 2, HasMoves: true, Moves: 3, HasHorizon: true, Horizon: 9, Name: "desk"}
	for _, pair := range [][2]Message{
		{&Welcome{Version: 1, Horizons: true}, &Welcome{}},
		{&End{Next: 1, HasMoves: true, Moves: 5, HasHorizon: true, Horizon: 9}, &End{}},
		{commit, &Commit{}},
	} {
		if err := pair[1].decode(pair[0].appendBody(nil)); err != nil || !reflect.DeepEqual(pair[0], pair[1]) {
			t.Errorf("got %+v, want %+v: %v", pair[1], pair[0], err)
		}
	}
	if err := new(Commit).decode(commit.appendBody(nil)[:28]); !errors.Is(err, wire.ErrProtocol) {
		t.Errorf("half a horizon: %v", err)
	}
}
