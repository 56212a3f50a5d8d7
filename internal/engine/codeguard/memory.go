package codeguard

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"

	"example.com/ledger/schema"
)

// A Memory has the last code of each string that a writer has used, in any epoch. With it a producer can take a batch
// while no server responds: the rows get those codes provisionally, and Settle corrects them before they are sent.
// It is safe for concurrent use, and nil remembers nothing.
type Memory struct {
	mu    sync.Mutex
	codes map[fieldText]epochCode
}

type fieldText struct{ field, text string }

type epochCode struct{ epoch, code uint64 }

// NewMemory returns nil unless the source's pipelines call Settle.
func NewMemory(source Source) *Memory {
	if _, ok := source.(interface{ SettlesCodes() }); !ok {
		return nil
	}
	return &Memory{codes: map[fieldText]epochCode{}}
}

// errUnconfirmed means that Intern would have to ask the stream. Retry decides whether it does.
var errUnconfirmed = errors.New("ledger: the codes are not confirmed")

// An Attempt is one try at encoding a batch. The first has the zero value, and Retry makes the others.
type Attempt struct {
	// Provisional, if not nil, is the guard that the encoder must use, with an empty cache, in place of its usual ones.
	Provisional *Guard
	// Asks lets Intern ask the stream for strings that have codes from an earlier epoch.
	Asks bool
}

// Intern returns the codes of strings, and adds them to a guard. asks is Attempt.Asks. The encoder must pass any error
// on to Retry.
func (m *Memory) Intern(ctx context.Context, g *Guard, asks bool, field string, texts []string,
	ask InternFunc) ([]uint64, error) {
	codes, confirmed := m.recall(g, field, texts)
	switch {
	case confirmed:
	case g != nil && g.provisional != nil:
		if codes == nil {
			return nil, errUnconfirmed
		}
	case codes != nil && !asks:
		return nil, errUnconfirmed
	default:
		var err error
		if codes, err = ask(ctx, field, texts...); err != nil {
			return nil, err
		}
		m.note(g, field, texts, codes)
	}
	for i, code := range codes {
		g.Add(field, texts[i], code)
	}
	return codes, nil
}

// recall returns nil unless all strings are known. confirmed says that their codes are of the guard's epoch.
func (m *Memory) recall(g *Guard, field string, texts []string) (codes []uint64, confirmed bool) {
	if m == nil {
		return nil, false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	confirmed = true
	for _, text := range texts {
		last, known := m.codes[fieldText{field, text}]
		if !known {
			return nil, false
		}
		codes = append(codes, last.code)
		confirmed = confirmed && last.epoch == g.epoch
	}
	return codes, confirmed
}

func (m *Memory) note(g *Guard, field string, texts []string, codes []uint64) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, code := range codes {
		m.codes[fieldText{field, texts[i]}] = epochCode{g.epoch, code}
	}
}

// Retry continues an encoding that has failed with err. Only rows that are queued in a pipeline can have provisional
// codes.
func (m *Memory) Retry(err error, s *schema.Schema, queued bool, encode func(Attempt) error) error {
	if queued && errors.Is(err, errUnconfirmed) {
		g := newGuard(math.MaxUint64, s)
		g.provisional = m
		err = encode(Attempt{Provisional: g})
		if g.ambiguous {
			err = errUnconfirmed
		}
	}
	if errors.Is(err, errUnconfirmed) {
		return encode(Attempt{Asks: true})
	}
	return err
}

// Settle is Verify that replaces provisional codes, in a copy of the rows. It returns the rows to send and their guard.
func (g *Guard) Settle(ctx context.Context, epoch uint64, rows []byte, ask InternFunc) ([]byte, *Guard, error) {
	if g.provisional == nil {
		return rows, g, g.Verify(ctx, epoch, rows, ask)
	}
	rows = slices.Clone(rows)
	settled := newGuard(epoch, g.schema)
	for field, added := range g.added {
		replacements := map[uint64]uint64{}
		for old := range slices.Chunk(slices.Sorted(maps.Keys(added)), requestMax) {
			var texts []string
			for _, code := range old {
				texts = append(texts, added[code][0])
			}
			codes, err := g.provisional.Intern(ctx, settled, true, g.schema.Field(field).Name, texts, ask)
			if err != nil {
				return nil, nil, err
			}
			for i, code := range codes {
				replacements[old[i]] = code
			}
		}
		for record := range slices.Chunk(rows, g.schema.Width()) {
			if err := g.schema.PutUint(record, field, replacements[g.schema.Uint(record, field)]); err != nil {
				return nil, nil, err
			}
		}
	}
	return rows, settled, nil
}
