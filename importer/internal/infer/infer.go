// Package infer chooses the options of an import that names no preset. It only produces options: package source
// converts every value, so the printed command stores the same records. See ADR 0087.
//
// One pass over the files keeps a sample with every kind of row and every spelling of a cell (survey.go). Each decision
// is then made on that sample, unless a flag or the stream's memory has made it. What the sample leaves open becomes a
// question, and an import with questions stores nothing.
package infer

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// ErrUndecided means that the files can be read in more than one way, or in no known way.
var ErrUndecided = errors.New("the import needs more options")

// A Destination is what a stream contributes. The zero value stands for a new stream.
type Destination struct {
	History    *schema.History
	HasRecords bool
	Strings    []string            // the fields that hold strings
	Names      map[string][]string // by field, the strings of those that have few
	Memory     []string            // the strings of importing.MemoryField
	Files      []string            // the names of the given files that the stream has completely
}

// A Plan is the result of inference.
type Plan struct {
	Settings source.Settings
	Notes    []string // the guesses that Command does not explain; none qualifies a stored number
	Command  string   // it states every guess as a flag
	// Table is nil unless a table's mapping was inferred. Unused then names the columns that are not kept.
	Table         *importing.Table
	Unused        string
	Lists         []importing.Column // of JSON, which are not read
	Keep          func(importing.SkippedRows) *importing.Question
	IsNew         bool                           // the user has not seen this mapping
	IsUnconfirmed bool                           // an earlier import has shown it, and nobody has answered
	Remember      map[importing.Consent][]string // new strings for importing.MemoryField
	// AsBefore says that the stream has read files with this header before, and that no flag changes how.
	AsBefore     bool
	HasPositions bool // the records are trades with sides
	// ComparesFiles says that a doubt depends on rows of earlier files that the stream does not remember.
	ComparesFiles bool
	// AskAboutRejects returns the refusal for some bad rows. It is nil if no position depends on those, or the user
	// has accepted their loss.
	AskAboutRejects func(count uint64, first []string) error
}

// An inference makes the decisions about one table.
type inference struct {
	Plan
	paths     []string
	dest      Destination
	given     source.Settings   // the user's flags
	stated    map[string]string // by field, what follows "FIELD=" in a given or remembered --map
	decisions source.Settings   // for the next file
	recalled  bool              // the stream knows the header
	hasOldFee bool              // see mapStatedFee
	unused    url.Values        // see watchUnused; nil if the stream has no such record
	filters   statedFilters
	changes   []statedChange
	accepted  []string // the names of doubts

	table    *table
	rows     []*row // the sample, without the rows that stated filters exclude
	excluded []*row // examples of the rows that stated filters or the choice of a section exclude
	parts    []part // that are not read
	records  []*row // those that are to be stored
	numbers  values.Numbers

	side, px, qty, sym *column // each may be nil
	pxIsAmount         bool    // the price is px divided by qty
	lacksPrices        bool    // all records are changes, and no column has a price
	sideWords          map[string]verdict
	cash               *column // its sign gives the side; may be nil
	amount             *column // it confirms price times quantity; may be nil
	mismatch           *column // an amount that differs from that product; may be nil
	fees               []*column
	lackingRoles       []string // without which the table is not read as trades
	time               *column  // nil until it is chosen
	times              reading  // of the records
	hasNoise           bool     // a number needs rounding only because of floating point
	inexact            *column  // it has more decimals than its stated field; may be nil

	multiples      map[string]float64 // by symbol; see findMultiples
	newTerms       []string           // see checkTerms
	hasSplitSymbol bool               // a question names the terms that split a symbol

	questions      []*importing.Question
	before, after  []string // the commands that their answers need besides the import
	needsNewStream bool     // an answer would not fit the stored records
	needsSplit     bool     // the file has tables that no flag can select
}

// Infer completes settings that have no preset.
func Infer(ctx context.Context, given source.Settings, paths []string, dest Destination) (Plan, error) {
	if shape, ok := shapes.ByName(given.Shape); ok && dest.History == nil {
		dest.History = schema.NewHistory(shape)
	}
	files, closeAll, err := openFiles(ctx, paths)
	defer closeAll()
	if err != nil {
		return Plan{}, err
	}
	given.Sheets.Use(files)
	in := &inference{Settings: given, paths: paths, dest: dest, given: given}
	preset, t, err := recognize(files, given)
	if err != nil {
		return Plan{}, err
	}
	if t != nil {
		if err := in.inferTable(ctx, t); err != nil {
			return Plan{}, err
		}
	}
	if len(in.questions) > 0 {
		return Plan{}, in.refusal()
	}
	if in.HasPositions && !slices.Contains(given.Accept, aboutRejects) {
		in.AskAboutRejects = in.askAboutRejects
	}
	in.Settings.Preset = preset
	in.Command = in.Settings.Command(paths)
	return in.Plan, nil
}

func (in *inference) inferTable(ctx context.Context, t *table) error {
	const columnsMax = 2000 // the time of some steps grows with the square of the columns
	if len(t.columns) > columnsMax {
		return undecided("%s has %d columns, and a mapping is inferred for at most %d: give --preset and --map",
			t.files[0].Name, len(t.columns), columnsMax)
	}
	in.table = t
	if t.keys != nil {
		in.chooseList()
	}
	for {
		in.recall()
		err := in.survey(ctx)
		if err == nil {
			break
		}
		if !errors.Is(err, errNewKeys) {
			return err
		}
	}
	if len(in.rows) == 0 && !in.recalled {
		return undecided("%s has no rows to infer a mapping from, or --only and --skip keep none", t.files[0].Name)
	}
	in.findSide()
	if in.holdsTrades() {
		in.mapTrades(ctx)
	} else {
		in.mapOwnColumns(ctx)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if len(in.changes) > 0 && in.qty == nil && len(in.questions) == 0 {
		return undecided("--change is for a list of trades, which %s is not", t.files[0].Name)
	}
	in.mapStatedFields()
	in.Settings.Values.Numbers = in.numbers
	in.roundNoise()
	in.checkLists()
	in.askAboutParts()
	in.IsNew = in.dest.History == nil || (!in.recalled && !in.matchesStream())
	in.remember()
	in.Table, in.Unused, in.Keep = new(in.choices()), in.describeUnused(), in.keepRows
	return nil
}

// mapTrades stops early if ctx ends.
func (in *inference) mapTrades(ctx context.Context) {
	in.chooseDecimalOfTrades()
	in.choosePriceAndQuantity()
	if in.listsStates() {
		in.mapStates(ctx)
		return
	}
	steps := []func(){in.selectTrades, in.mapTime, in.mapSymbol, in.mapSide, in.mapPriceAndQuantity, in.mapFee,
		in.mapLabels, in.protectOtherFields, in.checkListOfRecords, in.judgeUnusedColumns,
		func() { in.checkRunningTotals(ctx) }}
	for _, step := range steps {
		if ctx.Err() != nil {
			return
		}
		step()
	}
	in.HasPositions = in.side != nil || in.cash != nil || in.Settings.Values.SignedQty || in.lacksPrices
}

// holdsTrades errs towards trades. Their doubts become questions, whereas any other table is stored as it is.
func (in *inference) holdsTrades() bool {
	if in.table.isListing() || in.matchesStream() {
		return false
	}
	has := func(p *pattern) bool { return len(in.columnsNamed(p)) > 0 }
	names := map[string]*pattern{roles.Quantity: anyQuantity, roles.Price: anyPrice}
	lacking := where([]string{roles.Quantity, roles.Price}, func(role string) bool {
		return !in.isStated(role) && !has(names[role])
	})
	if in.side == nil && len(in.columnsNamed(quoteOrBar)) >= 2 { // market data
		return false
	}
	lacksOnlyPrices := has(plainQuantity) && has(plainMoney) && has(kindName)
	exchangesAssets := len(in.columnsNamed(exchangeOfAssets)) >= 2
	hasChanges := len(in.changes) > 0 && has(anyQuantity)
	if in.side != nil || hasChanges || lacking == nil || lacksOnlyPrices || exchangesAssets || in.addsUpLikeTrades() {
		return true
	}
	if !in.recalled && in.hasField(in.field(roles.Price)) {
		in.lackingRoles = lacking
	}
	return false
}

func (in *inference) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(in.Notes, text) {
		in.Notes = append(in.Notes, text)
	}
}

func undecided(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUndecided, fmt.Sprintf(format, args...))
}

// listed quotes some texts of a file for a message.
func listed(texts []string) string {
	const shownMax = 12
	var quoted []string
	for _, text := range texts[:min(len(texts), shownMax)] {
		quoted = append(quoted, fmt.Sprintf("%.60q", text))
	}
	if len(texts) > shownMax {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(texts)-shownMax))
	}
	return strings.Join(quoted, ", ")
}

// where returns the items that pass a test.
func where[T any](items []T, test func(T) bool) (passed []T) {
	for _, item := range items {
		if test(item) {
			passed = append(passed, item)
		}
	}
	return passed
}

// most reports whether more than half of the items pass a test.
func most[T any](items []T, test func(T) bool) bool { return 2*len(where(items, test)) > len(items) }

// highest returns the items with the highest rank above 0.
func highest[T any](items []T, rank func(T) int) (best []T) {
	top := 1
	for _, item := range items {
		r := rank(item)
		if r > top {
			top, best = r, nil
		}
		if r == top {
			best = append(best, item)
		}
	}
	return best
}
