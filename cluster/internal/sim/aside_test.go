package sim

import (
	"encoding/binary"
	"encoding/json"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/state"
)

// aside is what others ask of the leader at the same time as a client: that a segment ends, a new
// capacity or schema, a number for a text, or an append that counts on the term.
func (w *world) aside(n *node) []core.Proposal {
	c := command.Command{Stream: 1 + w.rng.Uint32N(2)}
	if w.evolving && w.chance(0.3) {
		return w.changeSchema(n, c.Stream)
	}
	switch w.rng.IntN(6) {
	case 0, 1:
		c.Kind = command.Seal
	case 2:
		c.Kind, c.Body = command.Alter, encode(w, state.Alteration{Capacity: 5 + w.rng.IntN(8)})
	case 3:
		c.Kind, c.Body = command.Learn, encode(w, state.NewTexts{Field: "price", Texts: []string{texts[w.rng.IntN(len(texts))]}})
	default:
		return n.lead()
	}
	return []core.Proposal{{Data: w.entry(n, c)}}
}

var texts = []string{"AAA", "BBB", "CCC", "DDD", "EEE", "FFF"}

func encode(w *world, body any) []byte {
	b, err := json.Marshal(body)
	if err != nil {
		w.fail("%v", err)
	}
	return b
}

// entry is one with a single command, by the node's clock.
func (w *world) entry(n *node, c command.Command) []byte {
	data := make([]byte, command.EntryHead)
	command.Begin(data, w.now*1000+n.skew)
	return c.Append(data)
}

// lead appends as a matching engine does, which keeps a book besides the streams: by a leadership
// that it took when all earlier terms' entries were applied here, for as long as that lasts.
func (n *node) lead() []core.Proposal {
	if n.book == 0 && n.core.Ready() {
		n.book = n.core.Status().Term
		for _, e := range n.w.truth.applied[min(len(n.w.truth.applied), int(n.state.Index-genesis)):] {
			if e.GetTerm() < n.book {
				n.w.fail("node %d makes its book of term %d at entry %d, and lacks entry %d of term %d", n.id, n.book,
					n.state.Index, e.GetIndex(), e.GetTerm())
			}
		}
	}
	if n.book == 0 {
		return nil
	}
	c := command.Command{Kind: command.Mark, Body: binary.LittleEndian.AppendUint64(nil, n.book)}
	return []core.Proposal{{Data: n.w.entry(n, c), Term: n.w.bug.bookTerm(n.book)}}
}

// led checks that what was appended by a book is in the term of that book.
func (w *world) led(c command.Command, term uint64) {
	if len(c.Body) == 8 && binary.LittleEndian.Uint64(c.Body) != term {
		w.fail("an entry of term %d was appended by a book of term %d", term, binary.LittleEndian.Uint64(c.Body))
	}
}

// learned checks that a text has one number for good.
func (w *world) learned(c command.Command, numbers []uint64) {
	at := text{c.Stream, string(c.Body)}
	if old, ok := w.truth.texts[at]; ok && old != numbers[0] {
		w.fail("%s of stream %d has the numbers %d and %d", c.Body, c.Stream, old, numbers[0])
	}
	w.truth.texts[at] = numbers[0]
}

// A text is one of a stream, in what asks for its number.
type text struct {
	stream uint32
	body   string
}

// flood proposes more than a leader may have under way. It must refuse the rest at once, and take
// more when that is applied.
func (w *world) flood() {
	l := w.leader()
	if l == nil {
		return
	}
	c := command.Command{Kind: command.Mark, Body: make([]byte, 1<<10)}
	taken := 0
	for taken <= uncommitted>>10 {
		out := l.step(core.Input{Proposals: []core.Proposal{{Data: w.entry(l, c)}}})
		if len(out.Proposed) == 0 || out.Proposed[0].Err != nil {
			return
		}
		taken++
	}
	w.fail("node %d takes %d KiB of proposals at once", l.id, taken)
}
