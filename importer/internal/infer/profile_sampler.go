package infer

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"io"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

// The limits of the sample.
const (
	firstRows      = 1000 // are all kept
	sampleRowsMax  = 100_000
	sampleBytesMax = 128 << 20
	spellingsMax   = 2000    // rows that are kept for one column, after which only a new length counts
	wordRowsMax    = 500     // rows that are kept for one column, until which each new word counts
	pairsMax       = 20_000  // rows that are kept for a symbol's terms and amounts
	excludedMax    = 20_000  // rows that are kept of those that stated filters exclude
	idsMax         = 1 << 20 // rows within which a repeated ID is found
	repeatsMax     = 1000    // rows that are kept for a repeated ID
)

// A sampler keeps each row that has something new. A row's kind is its words in the columns that sort, and which of its
// prices and quantities are empty or zero. Inferred filters use nothing else, so what they do to the sample, they do to
// the file. For each kind, the sample has each spelling of each column.
type sampler struct {
	of    *profile
	bytes int
	file  int // the index of the one that is being read

	isName []bool // by column: it has symbols or accounts

	started           bool
	sorting, amounts  []*column
	symbols, currency []*column
	copies            [][2]*column // amounts that are equal in the first rows

	seed      maphash.Seed
	seen      map[uint64]bool
	recent    [1 << 14]uint64 // a cache of seen, which is asked for every cell
	spellings []int           // by column
	pairs     int
	hasTerms  bool // a column may say more about each symbol

	inSummary bool // the last header was that of a summary

	ids     []*column            // with the IDs of trades
	lines   hashtable.Table[int] // of the last rows, by their kinds and IDs
	repeats int                  // the rows that are kept for their IDs
}

func (s *sampler) read(ctx context.Context, f *source.File, filters statedFilters) error {
	cells, err := s.of.table.open(f)
	if err != nil {
		return err
	}
	defer cells.Close()
	s.of.table.semicolons = cells.Semicolons
	s.of.findTablesAbove(cells)
	// An earlier import has judged all rows of such a file. Its first rows still count, because the sample has the
	// first rows whole: an order in one of those and in a new file raises a doubt.
	isJudged := s.of.recalled && slices.Contains(s.of.dest.Files, f.Name)
	var r row
	var order idOrder
	s.inSummary = false
	for n := 0; ; n++ {
		if isJudged && n >= firstRows && s.started {
			return nil
		}
		if n%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		r.cells, r.misfit, err = cells.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if r.cells == nil { // nothing of it can be read, which the import will say
			continue
		}
		if err := s.of.table.watchKeys(cells); err != nil {
			return err
		}
		s.markSummary(&r)
		r.filter = filters.excluding(&r, s.of.changes)
		if r.filter != nil {
			s.keepExcluded(r, cells.Line())
			continue
		}
		if t := s.of.table; !t.hasUnsortedIDs && !r.misfit && !order.admits(r.cell(firstOf(s.ids))) {
			t.hasUnsortedIDs = true
			if s.started {
				return errRestart
			}
		}
		r.firstLine = s.firstLineOf(&r, s.file, cells.Line())
		if !s.isNew(&r) && r.firstLine == 0 {
			continue
		}
		if err := s.keep(r, cells.Line()); err != nil {
			return err
		}
	}
}

// markSummary finds the rows of a further table without times, such as one of profits or of open positions.
func (s *sampler) markSummary(r *row) {
	if !r.misfit {
		s.inSummary = false
	} else if isHeader(r) {
		s.inSummary = beginsSummary(r)
	}
	r.isSummary = s.inSummary && !slices.ContainsFunc(r.cells, mayBeOfTrade)
}

// An idOrder shows that IDs only rise or only fall. No ID of such a file repeats, which spares a record of them.
type idOrder struct {
	last      []byte
	direction int
}

// admits reports whether the next ID continues the order.
func (o *idOrder) admits(id string) bool {
	if id == "" {
		return true
	}
	step := cmp.Or(cmp.Compare(len(id), len(o.last)), strings.Compare(id, string(o.last)))
	if len(o.last) > 0 && o.direction == 0 {
		o.direction = step
	}
	o.last = append(o.last[:0], id...)
	return step != 0 && step != -o.direction
}

// firstLineOf returns the line of an earlier row of the file with the same kind, names and IDs, or 0.
func (s *sampler) firstLineOf(r *row, file, line int) int {
	isRecorded := s.started && s.of.table.hasUnsortedIDs && !r.misfit && s.repeats < repeatsMax
	if !isRecorded || !slices.ContainsFunc(s.ids, func(c *column) bool { return isID(r.cell(c)) }) {
		return 0
	}
	key := s.hashCells(s.hashCells(uint64(file), r, s.sorting), r, s.ids)
	for i, cell := range r.cells[:min(len(r.cells), len(s.isName))] {
		if s.isName[i] {
			key = mix(key, maphash.String(s.seed, cell))
		}
	}
	if s.lines.Len() == idsMax {
		s.lines = hashtable.Table[int]{}
	}
	first, isRepeat := s.lines.Put(key)
	if !isRepeat {
		*first = line
		return 0
	}
	s.repeats++
	return *first
}

// tradeIDs returns the columns that may become the ID of a trade, or tell two rows with one such ID apart.
func (pf *profile) tradeIDs() []*column {
	ids := where(pf.table.columns, func(c *column) bool { return namesTradeID(c) || c == pf.statedColumn(roles.Trade) })
	for _, isNamed := range []func(*column) bool{namesAnyTradeID, plainID.names} {
		if len(ids) == 0 {
			ids = where(pf.table.columns, isNamed)
		}
	}
	return ids
}

// copyOf drops the blanks around a symbol and an account, as the import does.
func (s *sampler) copyOf(r row, line int) *row {
	const stringSize = 16
	r.cells, r.file, r.line = slices.Clone(r.cells), s.file, line
	for i, cell := range r.cells {
		if i < len(s.isName) && s.isName[i] {
			cell = strings.TrimSpace(cell)
		}
		r.cells[i] = strings.Clone(cell)
		s.bytes += stringSize + len(cell)
	}
	return &r
}

// keepExcluded keeps the first rows, and then each row with other words or other empty cells.
func (s *sampler) keepExcluded(r row, line int) {
	if len(s.of.excluded) >= excludedMax || s.bytes > sampleBytesMax/2 {
		return
	}
	kind := maphash.String(s.seed, r.cell(r.filter.column))
	for _, cell := range r.cells {
		form := uint64(0)
		if isWord(cell) {
			form = maphash.String(s.seed, cell)
		} else if !isNothing(cell) {
			form = 1
		}
		kind = mix(kind+1, form)
	}
	if s.add(kind) || len(s.of.excluded) < firstRows {
		s.of.excluded = append(s.of.excluded, s.copyOf(r, line))
	}
}

func (s *sampler) keep(r row, line int) error {
	s.of.rows = append(s.of.rows, s.copyOf(r, line))
	if len(s.of.rows) > sampleRowsMax || s.bytes > sampleBytesMax {
		return undecided("its kinds of row exceed the limit of %d rows or %d MiB: give --preset and --map",
			sampleRowsMax, sampleBytesMax>>20)
	}
	if len(s.of.rows) == firstRows {
		s.start()
	}
	return nil
}

// start chooses the columns that make a row's kind, by their names and the first rows.
func (s *sampler) start() {
	if s.started {
		return
	}
	s.started = true
	p := s.of
	p.markSortingColumns()
	for _, c := range p.table.columns {
		isStated := c == p.statedColumn(roles.Price) || c == p.statedColumn(roles.Quantity)
		if c.sorts {
			s.sorting = append(s.sorting, c)
		} else if isStated || anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || remainder.names(c) {
			s.amounts = append(s.amounts, c)
		}
	}
	s.copies = p.copiesAmong(s.amounts)
	s.symbols, s.currency = highest(p.table.columns, symbolRank), p.columnsNamed(currency, contractTerm)
	s.currency = append(s.currency, where(p.table.columns, func(c *column) bool { return holdsCodes(c, p.rows) })...)
	s.hasTerms = len(s.currency) > 0 || len(p.columnsNamed(plainMoney)) > 0
	s.spellings = make([]int, len(p.table.columns))
	for _, r := range p.rows {
		s.firstLineOf(r, r.file, r.line) // the sample has these rows, so they need no mark
	}
}

// copiesAmong pairs each column with the first one that equals it.
func (pf *profile) copiesAmong(columns []*column) (pairs [][2]*column) {
	for i, c := range columns {
		k := slices.IndexFunc(columns[:i], func(other *column) bool { return notation{}.areEqual(pf.rows, other, c) })
		if k >= 0 {
			pairs = append(pairs, [2]*column{columns[k], c})
		}
	}
	return pairs
}

func (s *sampler) isNew(r *row) bool {
	if !s.started {
		return true
	}
	kind := s.hashCells(uint64(len(r.cells)), r, s.sorting)
	if r.misfit {
		return s.add(mix(kind, maphash.String(s.seed, r.cells[0])))
	}
	for i, c := range s.of.changes {
		if c.names(r) {
			kind = mix(kind, uint64(i+1))
		}
	}
	for _, c := range s.amounts {
		if cell := r.cell(c); isNothing(cell) {
			kind = mix(kind+uint64(c.index), maphash.String(s.seed, cell))
		}
	}
	for i, pair := range s.copies {
		if !(notation{}).areEqual([]*row{r}, pair[0], pair[1]) {
			kind = mix(kind, ^uint64(i))
		}
	}
	isNew := s.add(kind)
	for i, cell := range r.cells[:min(len(r.cells), len(s.spellings))] {
		form := uint64(len(cell))
		if s.spellings[i] < wordRowsMax && (isWord(cell) || s.of.table.columns[i].wasConstant) {
			form = maphash.String(s.seed, cell)
		} else if s.spellings[i] < spellingsMax {
			form = spelling(cell)
		}
		if s.add(mix(mix(kind, uint64(i)), form)) {
			s.spellings[i]++
			isNew = true
		}
	}
	if s.hasTerms && s.pairs < pairsMax && s.add(s.hashCells(s.hashCells(kind, r, s.symbols), r, s.currency)) {
		s.pairs++
		isNew = true
	}
	return isNew
}

// isWord is quick, and errs towards numbers: it sees only the ends of a cell.
func isWord(cell string) bool {
	return len(cell) > 0 && !isDigit(cell[0]) && !isDigit(cell[len(cell)-1])
}

func (s *sampler) hashCells(hash uint64, r *row, columns []*column) uint64 {
	for _, c := range columns {
		hash = mix(hash, maphash.String(s.seed, r.cell(c)))
	}
	return hash
}

// add reports whether a hash is new.
func (s *sampler) add(hash uint64) bool {
	slot := &s.recent[hash%uint64(len(s.recent))]
	if *slot == hash {
		return false
	}
	*slot = hash
	isNew := !s.seen[hash]
	s.seen[hash] = true
	return isNew
}

func mix(hash, value uint64) uint64 {
	hash = (hash ^ value) * 0x9e3779b97f4a7c15
	return hash ^ hash>>32
}

// classes makes all digits equal, and all ASCII letters.
var classes = func() (table [256]byte) {
	for i := range table {
		c := byte(i)
		switch {
		case isDigit(c):
			c = '9'
		case (c|0x20)-'a' < 26:
			c = 'a'
		}
		table[i] = c
	}
	return table
}()

// spelling hashes what decides how a cell is read: its pattern, its zeros at both ends, whether it may be the noise of
// floating point, and whether a date's first or second number can be a month.
func spelling(cell string) (hash uint64) {
	if cell == "" {
		return 0
	}
	for i := range len(cell) {
		hash = hash*33 + uint64(classes[cell[i]])
	}
	zeros := 0
	for zeros < len(cell) && cell[len(cell)-1-zeros] == '0' {
		zeros++
	}
	traits := uint64(zeros) << 4
	if len(cell) > noisyDigits && (strings.Contains(cell, "0000") || strings.Contains(cell, "9999")) {
		traits |= 8
	}
	if cell[0] == '0' {
		traits |= 4
	}
	part, number := 0, 0
	for i := 0; i < min(len(cell), 6) && part < 2; i++ {
		if isDigit(cell[i]) {
			number = number*10 + int(cell[i]-'0')
			continue
		}
		if number > 12 {
			traits |= 1 << part
		}
		part, number = part+1, 0
	}
	return hash<<8 + hash>>56 + traits
}

// isNothing reports whether a cell is empty, zero, or a placeholder for a number.
func isNothing(cell string) bool {
	for i := range len(cell) {
		if cell[i]-'1' <= 8 {
			return false
		}
	}
	return true
}

// holdsCodes reports whether a column without a known name has codes such as USD.
func holdsCodes(c *column, rows []*row) bool {
	if c.title != "" && (!c.isUnknown() || symbolRank(c) > 0 || feeCurrency.names(c)) {
		return false
	}
	return most(c.valuesIn(rows), func(text string) bool {
		isCode := len(text) == len("USD") && unitOf(text) == text
		return currencyCode.matches(fold(text)) || (isCode && c.title == "")
	})
}
