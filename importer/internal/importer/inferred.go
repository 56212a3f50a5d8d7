package importer

import (
	"strings"

	"example.com/ledger/dictionary"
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
	AsBefore bool
}

// addEntries puts into a dictionary what the options add to it. That is stored before the first record.
func (im *importer) addEntries(d *dictionary.Dictionary) error {
	if inferred := im.o.Inferred; inferred != nil {
		for _, text := range inferred.Remember {
			if _, err := d.Assign(inferred.Field, text); err != nil {
				return err
			}
		}
	}
	return im.ticks(d)
}

// preview shows the first records of a dry run, so that the user can check the guesses.
func (im *importer) preview(rec []byte) {
	const shownMax = 5
	if im.o.Inferred == nil || !im.o.DryRun || im.stats.r.Records > shownMax {
		return
	}
	cells := []string{"ts=" + string(units.AppendTime(nil, schema.Time(rec), im.schema.Unit()))}
	for _, m := range im.schema.Members() {
		if m.Name != im.o.Inferred.Field {
			cells = append(cells, m.Name+"="+im.textOf(m, rec))
		}
	}
	im.o.Note("record: %s", strings.Join(cells, " "))
}

func (im *importer) textOf(m schema.Member, rec []byte) string {
	v := im.schema.Int(rec, m.Index)
	switch {
	case m.Kind.IsID():
		return string(m.AppendID(nil, m.Bytes(rec)))
	case im.dict.Has(m.Name):
		text, _ := im.dict.Text(m.Name, uint64(v))
		return text
	case m.IsTime():
		return string(units.AppendTime(nil, v, im.schema.Unit()))
	case m.Name == "side":
		return shapes.Side(v).String()
	}
	return schema.TrimZeros(string(m.AppendValue(nil, v)))
}
