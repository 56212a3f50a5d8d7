package importer

import (
	"maps"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Inferred is what an import does besides its options, if those were inferred.
type Inferred struct {
	Field    string
	Remember []string // strings to add to Field
	// AsBefore says that a file gives the same records as when it was last imported. Its options may still differ,
	// because they list the words of all the files that are imported together.
	AsBefore   bool
	IsAccepted bool // the user has confirmed the mapping
	// IsChecked says that inference has asked about each column that may have a role, so no spare field has one.
	IsChecked bool

	// Show, if not nil, gets the first record of a dry run, and the first one with another value in the field Side.
	Show  func([]importing.Cell)
	Side  string
	sides []int64 // that Show has got
	// ShowSkipped, if not nil, gets the rows that the filters have excluded from each file.
	ShowSkipped func([]importing.SkippedRows)
}

// ruleOut makes a new stream state that none of its fields has one of some roles, so that no query asks.
func (im *importer) ruleOut(undecided []string) (err error) {
	if len(undecided) == 0 {
		return nil
	}
	stated := im.meanings.Clone()
	var flags []string
	for _, role := range undecided {
		if role == roles.Kind {
			stated.Holds = schema.HoldsFills
			flags = append(flags, "--holds "+schema.HoldsFills)
		} else {
			stated.Roles[role] = ""
			flags = append(flags, "--role "+roles.Word(role)+"=")
		}
	}
	im.o.Note("no further field has a role, so the new stream states %s", strings.Join(flags, " "))
	im.meanings, err = roles.State(schema.NewHistory(im.schema), stated)
	return err
}

// labelFields returns the fields in which inference keeps labels beside trades, unless the user has given them a role.
// They do not tell two trades apart: a later download may have other tags for the same trade, or lack that column.
func (im *importer) labelFields() (labels []schema.Member) {
	meanings := roles.Resolve(im.versions.History, im.schema, nil, nil)
	_, isInferred := im.schema.Member(importing.MemoryField)
	if !isInferred || !meanings.Has(roles.Price) || !meanings.Has(roles.Quantity) {
		return nil
	}
	withRoles := slices.Collect(maps.Values(meanings.All()))
	for _, m := range im.schema.Members() {
		if strings.HasSuffix(m.Name, importing.LabelSuffix) && !slices.Contains(withRoles, m.Name) {
			labels = append(labels, m)
		}
	}
	return labels
}

// addEntries puts into a dictionary what the options add to it. That is stored before the first record.
func (im *importer) addEntries(d *dictionary.Dictionary) error {
	if im.hasStringsAsSide {
		d.Declare(roles.Side)
	}
	if inferred := im.o.Inferred; inferred != nil {
		for _, text := range inferred.Remember {
			if _, err := d.Assign(inferred.Field, text); err != nil {
				return err
			}
		}
	}
	return im.ticks(d)
}

// mustStoreEntries reports whether the entries are stored even if no record is appended.
func (im *importer) mustStoreEntries() bool {
	inferred := im.o.Inferred
	return len(im.o.Ticks) > 0 || im.judge.hasNewEntries() ||
		(inferred != nil && inferred.IsAccepted && len(inferred.Remember) > 0)
}

// preview shows the first records of a dry run, so that the user can check the guesses.
func (im *importer) preview(rec []byte) {
	const shownMax = 5
	inferred := im.o.Inferred
	if inferred == nil || !im.o.DryRun {
		return
	}
	if inferred.Show != nil {
		var side int64
		if i, ok := im.schema.Index(inferred.Side); ok {
			side = im.schema.Int(rec, i)
		}
		if len(inferred.sides) < 2 && !slices.Contains(inferred.sides, side) {
			inferred.sides = append(inferred.sides, side)
			inferred.Show(im.cellsOf(rec))
		}
		return
	}
	if im.stats.r.Records <= shownMax {
		var pairs []string
		for _, cell := range im.cellsOf(rec) {
			pairs = append(pairs, cell.Field+"="+cell.Text)
		}
		im.o.Note("record: %s", strings.Join(pairs, " "))
	}
}

func (im *importer) cellsOf(rec []byte) []importing.Cell {
	cells := []importing.Cell{{Field: "ts", Text: string(units.AppendTime(nil, schema.Time(rec), im.schema.Unit()))}}
	for _, m := range im.schema.Members() {
		if m.Name != im.o.Inferred.Field {
			cells = append(cells, importing.Cell{Field: m.Name, Text: im.textOf(m, rec)})
		}
	}
	return cells
}

func (im *importer) textOf(m schema.Member, rec []byte) string {
	v := im.schema.Int(rec, m.Index)
	var history *schema.History // it may state other codes for the sides
	if im.dest != nil {
		history = im.dest.Versions()
	}
	sides, _ := roles.Resolve(history, im.schema, nil, nil).CodesOf(m.Name)
	switch {
	case m.Kind.IsID():
		return string(m.AppendID(nil, m.Bytes(rec)))
	case im.dict.Has(m.Name):
		text, _ := im.dict.Text(m.Name, uint64(v))
		return text
	case m.IsTime():
		return string(units.AppendTime(nil, v, im.schema.Unit()))
	case sides.Role == roles.Side:
		return shapes.Side(sides.In(rec)).String()
	}
	return schema.TrimZeros(string(m.AppendValue(nil, v)))
}
