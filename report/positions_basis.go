package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"slices"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A positionsBasis says what saved positions were computed from. It changes no amount, and stands outside the file's
// checksum, so that releases without it still read the file.
type positionsBasis struct {
	// Lineages has that of each partition.
	Lineages []savedLineage `json:"lineages"`
	// Names is the checksum of the accounts and symbols that the codes of the positions stood for.
	Names uint32 `json:"names"`
	// Since is the time before which a statement stood for the fills, if one did.
	Since *int64 `json:"since,omitempty"`
	// Chain is positionsRun.chain. It counts only where it gives the saved positions.
	Chain []opening `json:"chain,omitempty"`
	// Doubts is nil in older files, whose records nobody has checked.
	Doubts []positionDoubt `json:"doubts"`
	// Orders is a query.OrderCheckpoint, if the fills are compared with the totals of their orders.
	Orders json.RawMessage `json:"orders,omitempty"`

	// Only the kept state has these.
	Days     *keptDays      `json:"days,omitempty"`
	Later    []laterRecords `json:"later,omitempty"`
	Restated []restatedKey  `json:"restated,omitempty"`
	// Origin changes with each opening that a user has given the state, and is 0 without one. No drop changes it.
	Origin uint32 `json:"origin,omitempty"`
}

// A savedLineage is text, because programs that edit JSON round large numbers.
type savedLineage struct {
	ID uint64 `json:"id,string"`
}

func (r *positionsRun) basisOf(list iter.Seq[query.Position]) *positionsBasis {
	basis := &positionsBasis{Since: r.statementEnd, Chain: r.chain, Doubts: r.doubtsToSave(list)}
	for _, snap := range r.view.Snapshots {
		basis.Lineages = append(basis.Lineages, savedLineage{snap.Position(0).Lineage})
	}
	return basis
}

func (n accountNames) checksum(list iter.Seq[query.Position]) (sum uint32) {
	var text []byte
	for p := range list {
		account, isMaker := n.makerOnly(p.Account)
		if !isMaker {
			account, _ = n.Text(n.taker, p.Account)
		}
		symbol, _ := n.Text(n.sym, p.Instrument)
		text = fmt.Appendf(text[:0], "%s\x00%s\x00", account, symbol)
		sum = crc32.Update(sum, crc32.IEEETable, text)
	}
	return sum
}

// checkBasis looks for a restore to before the end of the saved positions. The same files may have been imported again
// since, which only the user can confirm. If they came in another order, the codes stand for other names.
func (r *positionsRun) checkBasis() error {
	basis := r.saved.Basis
	if basis == nil {
		return nil
	}
	r.statementEnd = basis.Since
	if r.kept.isInUse { // a restore takes the kept state back too, and checkFit has compared the lineages
		return nil
	}
	hasOtherNames := r.names.checksum(slices.Values(r.saved.Positions)) != basis.Names
	had := ends(&r.saved.Opening)
	for i := range min(len(basis.Lineages), len(had), len(r.view.Snapshots)) {
		end := r.view.Snapshots[i].Position(had[i])
		end.Lineage, end.Session = basis.Lineages[i].ID, 0
		rewound, ok := errors.AsType[*stream.RewoundError](r.view.Snapshots[i].Check(end))
		if !ok {
			continue
		}
		if hasOtherNames {
			return fmt.Errorf("%w cannot be used: the stream was rewound to record %d, and its accounts or symbols "+
				"have changed; use an earlier --opening or none", ErrState, rewound.To)
		}
		return r.unlessPartial(fmt.Errorf("%w cannot be used: the stream was rewound to record %d since; use an earlier "+
			"--opening or none, or --partial if the same records were stored again", ErrState, rewound.To))
	}
	// A volume that is rolled back begins no lineage. But numbers may also have been named since, so this is no proof.
	isEdited := r.saved.Checksum == nil
	if hasOtherNames && !isEdited {
		return r.unlessPartial(fmt.Errorf("%w has other names for its accounts or symbols than the stream; use an "+
			"earlier --opening or none, or --partial if the stream was not rolled back", ErrState))
	}
	return nil
}

// unlessPartial returns a refusal that the argument partial overrides.
func (x *execution) unlessPartial(refusal error) error {
	if x.args.flag("partial") {
		return nil
	}
	return refusal
}
