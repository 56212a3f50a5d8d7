package source

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// MeaningsFor returns what a new stream with the schema s states: the meanings in an exported file, the sides that
// the import converts, and the null price of a Change. It returns nil if that is nothing.
func (p Preset) MeaningsFor(files []*File, s *schema.Schema) (*schema.Meanings, error) {
	stated, hasWords := (&schema.Meanings{}).Clone(), false
	if p.Format.Form == Columnar && !files[0].Once {
		src, err := files[0].open()
		if err != nil {
			return nil, err
		}
		defer src.Close()
		t, err := newColumnar(src)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", files[0].Name, err)
		}
		defer t.Close()
		stated = t.meaningsIn(p, s)
		hasWords = p.same(roles.Side) && t.hasType(roles.Side, columnar.String)
	}
	side, hasSide := s.Member(roles.Side)
	holder, isStated := stated.Roles[roles.Side]
	isOpen := stated.Values[roles.Side] == nil && (!isStated || holder == roles.Side)
	isInteger := hasSide && !side.Kind.IsID() && side.Scale == 0
	if isOpen && isInteger && (hasWords || p.ConvertsSides()) {
		stated.Values[roles.Side] = map[string]string{"0": "buy", "1": "sell"}
	}
	px, hasPrice := s.Member(roles.Price)
	_, hasNull := stated.Null[roles.Price]
	if p.needsNullPrice() && hasPrice && px.Kind == schema.I64 && !hasNull {
		stated.Null[roles.Price] = math.MinInt64
	}
	m, err := roles.State(schema.NewHistory(s), stated)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0].Name, err)
	}
	return m, nil
}

// TakesText reports whether a mapping gives a field the type text.
func (p Preset) TakesText(field string) bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.To == field && r.As.about == Text().about })
}

// ConvertsSides reports whether a rule or a sign gives the sides, which then have the standard codes.
func (p Preset) ConvertsSides() bool {
	return p.SignedQty || slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.To == roles.Side && r.As.sides })
}

// meaningsIn returns the file's meanings for the fields of s that take its columns.
func (t *columnarTable) meaningsIn(p Preset, s *schema.Schema) *schema.Meanings {
	if t.meanings == nil || t.exported == nil {
		return (&schema.Meanings{}).Clone()
	}
	// fieldOf returns the field that takes a column, and whether it takes the values as they are.
	fieldOf := func(column string) (string, bool) {
		if _, ok := s.Member(column); ok && p.same(column) {
			return column, true
		}
		for _, r := range p.Rules {
			if _, ok := s.Member(r.To); ok && r.From == column {
				return r.To, r.As.isDefault() || r.As.whole || r.As.about == Text().about
			}
		}
		return "", false
	}
	kept := t.meanings.Clone()
	maps.DeleteFunc(kept.Values, func(column string, _ map[string]string) bool {
		_, isUnchanged := fieldOf(column)
		return !isUnchanged
	})
	maps.DeleteFunc(kept.Null, func(column string, null int64) bool {
		name, isUnchanged := fieldOf(column)
		from := t.exportedField(column)
		to, _ := s.Member(name)
		hasSameSteps := to.Scale == from.Scale && to.Kind == from.Kind
		return !isUnchanged || to.Kind.IsID() || (null != 0 && !hasSameSteps)
	})
	return roles.Rename(schema.NewHistory(t.exported).WithMeanings(kept), func(column string) string {
		name, _ := fieldOf(column)
		return name
	})
}

// parseMeanings reads the metadata of an exported file.
func parseMeanings(text string) (*schema.Meanings, error) {
	if text == "" {
		return nil, nil
	}
	m := &schema.Meanings{}
	if err := json.Unmarshal([]byte(text), m); err != nil {
		return nil, fmt.Errorf("its metadata %s: %w", roles.MetadataKey, err)
	}
	return m, nil
}

// checkExportedCodes refuses to copy integers that mean something else in the stream than in the exported file.
func (r *Reader) checkExportedCodes(t *columnarTable, c *fileColumn, b *binding) error {
	if t.meanings == nil || c.Type != columnar.Int || !b.rule.As.isDefault() {
		return nil
	}
	codes, isCoded := r.env.meanings().CodesOf(b.rule.To)
	if !isCoded {
		return nil
	}
	exported, own := t.meanings.Values[c.Name], codes.Words()
	for _, value := range slices.Sorted(maps.Keys(exported)) {
		if own[value] != exported[value] {
			return fmt.Errorf("%s is %s in the column %q, but not in the stream: translate the values, as in "+
				"--map '%s=%[3]s:{%[1]s=%[2]s,…}', or keep them with %[4]s=%[3]s:int", value, exported[value], c.Name,
				b.rule.To)
		}
	}
	return nil
}
