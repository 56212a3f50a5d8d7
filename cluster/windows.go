package cluster

import (
	"context"
	"errors"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/savedkeys"
)

// DeclareKeys makes all nodes save the keys inside a window before they drop records. Below the level for that, the
// error is errors.ErrUnsupported.
func (n *Node) DeclareKeys(ctx context.Context, name string, w savedkeys.Window) error {
	err := n.requireLevel(ctx, state.LevelWindows, "saved keys")
	if errors.Is(err, ErrLevel) {
		return errors.ErrUnsupported
	}
	if err != nil {
		return err
	}
	e, l, err := n.find(ctx, name)
	if err != nil {
		return err
	}
	declared := false
	err = n.Pin(name, [16]byte{}).look(ctx, func(st *state.Stream) error {
		declared = st.Saves(w)
		return nil
	})
	if err != nil || declared {
		return err
	}
	if err := n.room(); err != nil {
		return err
	}
	return e.simpleJSON(ctx, name, command.Command{Kind: command.Declare, Stream: l.number}, w)
}
