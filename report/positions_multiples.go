package report

import "example.com/ledger/internal/text/importing"

// doubtMultiples doubts the money of the contracts that an import has found, unless the query has instruments. The
// multiple is only what the amounts of a statement suggest, so the query does not apply it.
func (r *positionsRun) doubtMultiples(names accountNames) {
	if r.args.has("instruments") || r.args.flag("raw") {
		return
	}
	for code := range uint64(names.Len(importing.MemoryField)) {
		entry, _ := names.Text(importing.MemoryField, code+1)
		symbol, multiple, ok := importing.ParseMultiple(entry)
		if !ok {
			continue
		}
		instrument, isKnown := names.Number(names.sym, symbol)
		if !isKnown { // the import has not known the symbol, or the entry has only its start
			instrument = anyCode
		}
		r.withhold(positionDoubt{Account: anyCode, Symbol: instrument, Cells: moneyCells,
			Reason: doubtf("the imported amounts are %s times price times quantity; give the multiplier with "+
				"--instruments", multiple)})
	}
}
