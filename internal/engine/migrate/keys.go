package migrate

import (
	"cmp"
	"errors"
	"math"
	"strings"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func (m *migration) keyPlace() savedkeys.Place { return savedkeys.Place{FS: m.fsys, Dir: m.dest} }

// carryKeys brings the unique keys that retention has saved.
func (m *migration) carryKeys(end uint64) error {
	f, _, err := m.convertedKeys(m.old, end, false)
	if err != nil {
		return err
	}
	return m.keyPlace().Commit(f)
}

// carryKeys gives each new stream the keys of all old ones, because a hash does not tell where its record would go.
// The new streams have no gaps, so they inherit the times of the keys that are not known.
func (x *spreading) carryKeys() error {
	all, first := savedkeys.New(""), x.to[0]
	for i, reader := range x.readers {
		f, declared, err := first.convertedKeys(reader.Info(), uint64(x.from[i].End()), true)
		if err != nil {
			return err
		}
		all.Inherited = all.Inherited.Add(f.Inherited)
		for _, r := range f.Rules {
			merged := all.Declare(r.Window)
			for _, run := range r.Runs {
				merged.Add(run)
			}
		}
		if declared == nil {
			declared = []string{""}
		}
		for _, fields := range declared {
			gaps, err := stream.Internal(access.Key{}).SavedKeys(x.from[i]).Missing(fields, 0)
			if err != nil {
				return err
			}
			all.Inherited = all.Inherited.Add(first.convertGaps(gaps))
		}
	}
	for _, t := range x.to {
		all.Stream = t.meta.ID
		if err := errors.Join(t.keyPlace().FetchAll(all, first.keyPlace().Send)); err != nil {
			return err
		}
		if err := t.keyPlace().Commit(all); err != nil {
			return err
		}
	}
	return nil
}

// convertedKeys writes the runs of an old stream into the new one, and returns their file, and the old fields of its
// rules. Keys whose values the migration changes are lost, and so are corrupt ones.
func (m *migration) convertedKeys(old stream.Info, end uint64, renumber bool) (f *savedkeys.File, declared []string,
	_ error) {
	from := savedkeys.Place{FS: m.fsys, Dir: old.Dir, Stream: old.ID}
	var damage error
	err := from.Visit(func(source *savedkeys.File) error {
		source.Cut(end)
		f, declared, damage = savedkeys.New(m.meta.ID), nil, nil
		f.Damaged, f.Inherited = source.Damaged, m.convertGaps(source.Inherited)
		for _, r := range source.Rules {
			declared = append(declared, r.Fields)
			rule := &savedkeys.Rule{Counted: r.Counted, Gaps: m.convertGaps(r.Gaps)}
			rule.Fields, rule.Span = m.unchangedFields(r.Fields), max(1, m.convertTime(r.Span))
			if rule.Fields != "" {
				f.Rules = append(f.Rules, rule)
			}
			for _, run := range r.Runs {
				err := m.convertRun(from, run, rule, renumber)
				if err != nil && !errors.Is(err, stream.ErrCorrupt) {
					return err
				}
				if err != nil || rule.Fields == "" {
					damage = errors.Join(damage, err)
					f.Inherited.Gone = max(f.Inherited.Gone, m.convertTime(run.Latest))
				}
			}
		}
		return damage
	})
	if errors.Is(err, damage) {
		err = nil
	}
	return f, declared, err
}

func (m *migration) convertRun(from savedkeys.Place, run savedkeys.Run, into *savedkeys.Rule, renumber bool) error {
	if into.Fields == "" {
		return nil
	}
	run.Renumbered = run.Renumbered || renumber
	converted, err := m.keyPlace().Merge(from, []savedkeys.Run{run}, func(k savedkeys.Key) (savedkeys.Key, bool) {
		k.Time = m.convertTime(k.Time)
		if renumber {
			k.Seq = 0
		}
		return k, true
	})
	if err == nil {
		into.Add(converted)
	}
	return err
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
