package httpapi

import (
	"errors"
	"math"
	"net/http"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// consumerPlace is where a consumer is, and its stream.
type consumerPlace struct {
	Consumer  string     `json:"consumer"`
	Position  stream.Seq `json:"position,string"` // of the record that it reads next
	Moves     *uint64    `json:"moves,string"`    // how often that was set, not committed; null: no such consumer
	Published stream.Seq `json:"published_seq,string"`
	Durable   stream.Seq `json:"durable_seq,string"`
}

// consumer answers with where a consumer is, after the one change that a POST may have.
func (c *call) consumer() error {
	m := &protocol.Commit{Name: c.r.PathValue("consumer"), Action: protocol.ActionPosition}
	if c.r.Method == http.MethodPost {
		if c.who.session != nil {
			return server.ErrAccess
		}
		given := 0
		for name, a := range map[string]protocol.Action{"commit": protocol.ActionCommit, "reset": protocol.ActionReset,
			"hold": protocol.ActionHold} {
			v, ok, err := c.uint(name, math.MaxUint64)
			if err != nil {
				return err
			}
			if ok {
				m.Action, m.Value = a, v
				given++
			}
		}
		remove, err := c.bool("remove")
		if err != nil {
			return err
		}
		if remove {
			m.Action = protocol.ActionRemove
			given++
		}
		if given > 1 {
			return badRequest("one change at a time: commit, reset, hold or remove")
		}
		if m.Moves, m.HasMoves, err = c.uint("moves", math.MaxUint64); err != nil {
			return err
		}
	}
	var now protocol.End
	_, err := c.stream.Consumer(c.r.Context(), m.Name) // refuses a set
	if err == nil {
		err = c.eachHandle(func(_ int, h *server.Handle) (err error) {
			now, err = h.Consumer(c.r.Context(), c.who.Principal, m)
			return err
		})
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return badRequest("%w", err)
	}
	if err != nil {
		return err
	}
	p := consumerPlace{Consumer: m.Name, Position: stream.Seq(now.Next), Published: stream.Seq(now.Published),
		Durable: stream.Seq(now.Durable)}
	if now.Moves != protocol.AnyMoves {
		p.Moves = &now.Moves
	}
	return c.json(p)
}
