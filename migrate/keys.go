package migrate

import (
	"cmp"
	"math"
	"strings"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// carryKeys brings the unique keys that retention has saved.
func (m *migration) carryKeys(end uint64) error {
	f, err := savedkeys.Read(m.fsys, m.old.Dir, m.old.ID)
	if err != nil {
		return err
	}
	f.Cut(end)
	m.convertKeys(f)
	return f.Write(m.fsys, m.dest)
}

// carryKeys gives each new stream the keys of all old ones, because a hash does not tell where its record would go.
// The new streams have no gaps, so they inherit the times of the keys that are not known.
func (x *spreading) carryKeys() error {
	all := savedkeys.New("")
	for i, reader := range x.readers {
		f, err := savedkeys.Read(x.fsys, reader.Info().Dir, reader.Info().ID)
		if err != nil {
			return err
		}
		f.Cut(uint64(x.from[i].End()))
		var declared []string
		for _, r := range f.Rules {
			for k := range r.Keys {
				r.Keys[k].Seq = 0 // which no Cut removes
			}
			merged := all.Declare(r.Window)
			all.Add(merged, r.Keys, savedkeys.Never)
			all.Inherited = all.Inherited.Add(merged.Gaps)
			declared = append(declared, r.Fields)
		}
		if declared == nil {
			declared = []string{""}
		}
		for _, fields := range declared {
			gaps, _, err := stream.Internal(access.Key{}).KeyGaps(x.from[i], fields, 0)
			if err != nil {
				return err
			}
			all.Inherited = all.Inherited.Add(gaps)
		}
	}
	x.to[0].convertKeys(all)
	for _, t := range x.to {
		all.Stream = t.meta.ID
		if err := all.Write(x.fsys, t.dest); err != nil {
			return err
		}
	}
	return nil
}

// convertKeys makes a file that of the new stream. Keys whose values the migration changes are lost.
func (m *migration) convertKeys(f *savedkeys.File) {
	rules := f.Rules
	f.Stream, f.Rules, f.Inherited = m.meta.ID, nil, m.convertGaps(f.Inherited)
	for _, r := range rules {
		latest := int64(savedkeys.Never)
		for i := range r.Keys {
			r.Keys[i].Time = m.convertTime(r.Keys[i].Time)
			latest = max(latest, r.Keys[i].Time)
		}
		r.Span, r.Gaps = max(1, m.convertTime(r.Span)), m.convertGaps(r.Gaps)
		r.Fields = m.unchangedFields(r.Fields)
		if r.Fields != "" {
			f.Rules = append(f.Rules, r)
		} else {
			f.Inherited.Gone = max(f.Inherited.Gone, latest)
		}
	}
}

func (m *migration) convertGaps(g savedkeys.Gaps) savedkeys.Gaps {
	return savedkeys.Gaps{Gone: m.convertTime(g.Gone), Unsaved: m.convertTime(g.Unsaved)}
}

func (m *migration) convertTime(ts int64) int64 {
	if ts == savedkeys.Never {
		return ts
	}
	up, down := int64(m.convert.time.up), int64(m.convert.time.down)
	return min(max(ts, math.MinInt64/up), math.MaxInt64/up) * up / down
}

// unchangedFields returns the new names of a key's fields, or "" unless all keep their values.
func (m *migration) unchangedFields(fields string) string {
	history := m.old.Versions()
	var names []string
	for original := range strings.SplitSeq(fields, ",") {
		was, _ := history.Member(m.convert.from, original)
		name := ""
		for _, f := range m.convert.to.Members() {
			_, constant := m.o.Values[f.Name]
			sameForm := f.Kind.IsID() == was.Kind.IsID() && (f.Kind == schema.UUID) == (was.Kind == schema.UUID)
			if cmp.Or(m.o.Renamed[f.Name], f.Name) == was.Name && !constant && sameForm && f.Scale == was.Scale {
				name = cmp.Or(name, f.Name)
			}
		}
		if name == "" {
			return ""
		}
		names = append(names, name)
	}
	return strings.Join(names, ",")
}
