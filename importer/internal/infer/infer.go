// Package infer chooses the options of an import that names no preset. It only produces options: package source
// converts every value, so the printed command stores the same records. See ADR 0087.
//
// A table passes three steps. Each takes the value of the step before, and changes nothing of it:
//
//   - profileOf reads the files once, and keeps a sample with every kind of row and every spelling of a cell
//     (profile*.go).
//   - propose makes a mapping of that profile, as far as no flag and no earlier import has decided (propose*.go).
//     The files mapping*.go say what a row means under a mapping.
//   - check compares the mapping with the rows (check*.go).
//
// What the sample leaves open becomes a question, and an import with questions stores nothing.
package infer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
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
	preset, t, err := recognize(files, given)
	if err != nil {
		return Plan{}, err
	}
	plan := Plan{Settings: given}
	if t != nil {
		if plan, err = inferTable(ctx, t, request{paths: paths, dest: dest, given: given}); err != nil {
			return Plan{}, err
		}
	}
	plan.Settings.Preset = preset
	plan.Command = plan.Settings.Command(paths)
	return plan, nil
}

func inferTable(ctx context.Context, t *table, asked request) (Plan, error) {
	sample, err := profileOf(ctx, t, asked)
	if err != nil {
		return Plan{}, err
	}
	proposed, questions := propose(ctx, sample)
	found := check(ctx, proposed)
	if err := ctx.Err(); err != nil {
		return Plan{}, err
	}
	if len(proposed.changes) > 0 && proposed.qty == nil && len(questions) == 0 {
		return Plan{}, undecided("--change is for a list of trades, which %s is not", t.files[0].Name)
	}
	if questions = append(questions, found.questions...); len(questions) > 0 {
		return Plan{}, proposed.refusal(questions)
	}
	return planOf(found), nil
}

func planOf(m *checker) Plan {
	plan := Plan{Settings: m.Settings, Notes: m.notes, Table: new(m.choices()), Unused: m.describeUnused(),
		Lists: m.table.unreadLists(), Keep: m.keepRows, IsUnconfirmed: m.isUnconfirmed, AsBefore: m.asBefore,
		HasPositions: m.hasPositions(), ComparesFiles: m.comparesFiles}
	// The import itself knows only one doubt.
	plan.Settings.Accept = where(m.accepted, func(name string) bool { return name == importing.OverlapDoubt })
	if plan.HasPositions && !slices.Contains(m.given.Accept, aboutRejects) {
		plan.AskAboutRejects = m.askAboutRejects
	}
	isChanged := false
	if m.memory == keepsMapping {
		plan.Remember, isChanged = m.entries(m.accepted, append(m.multipleEntries(), m.termEntries()...))
	}
	if isChanged && m.recalled {
		plan.Notes = append(plan.Notes, "this changes the mapping that the stream remembers for files with these columns")
	}
	plan.IsNew = isChanged || m.dest.History == nil || (!m.recalled && !m.matchesStream())
	return plan
}

// describeUnused begins with the amount that has confirmed the price and the quantity, or else with their columns.
func (mp *mapping) describeUnused() string {
	var parts []string
	if mp.amount != nil {
		parts = append(parts, fmt.Sprintf("%q confirms price times quantity", mp.amount.name))
	} else if mp.px != nil && mp.qty != nil && !mp.pxIsAmount {
		parts = append(parts, fmt.Sprintf("the price is in %q, and the quantity in %q", mp.px.name, mp.qty.name))
	}
	isUnused := func(c *column) bool { return !mp.isStored(c) && (c.title != "" || len(c.valuesIn(mp.rows)) > 0) }
	if names := slices.Concat(mp.table.lists, namesOf(where(mp.table.columns, isUnused))); len(names) > 0 {
		parts = append(parts, importing.UnusedNote+strings.Join(names, ", "))
	}
	return strings.Join(parts, "; ")
}

// choices describes the columns, the empty ones last.
func (mp *mapping) choices() importing.Table {
	const valuesMax = 30
	t := importing.Table{Field: mp.field}
	rows := slices.Concat(mp.records, where(mp.rows, func(r *row) bool { return !r.misfit }))
	var empty []importing.Column
	for _, c := range mp.table.columns {
		texts := c.valuesIn(rows)
		shown := importing.Column{Name: c.name, Values: texts[:min(len(texts), valuesMax)], IsKept: mp.isStored(c),
			Scale: usualScale}
		shown.HasNumbers = len(texts) == 0 || slices.ContainsFunc(shown.Values, mp.isNumber)
		for _, text := range where(texts, func(text string) bool { return len(text) > usualScale }) {
			plain, _, _ := mp.plain(text)
			if _, fraction, _ := strings.Cut(plain, "."); len(fraction) <= usualScale+spareDigits {
				shown.Scale = max(shown.Scale, len(fraction))
			}
		}
		if len(texts) > 0 {
			t.Columns = append(t.Columns, shown)
		} else if c.title != "" {
			empty = append(empty, shown)
		}
	}
	t.Columns = append(t.Columns, empty...)
	return t
}

func undecided(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUndecided, fmt.Sprintf(format, args...))
}
