package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// addSchemaVersion adds --schema-version to commands that append or read records.
func (a *app) addSchemaVersion(commands ...*cobra.Command) {
	for _, cmd := range commands {
		cmd.Flags().Var(&a.version, "schema-version", "use version `n` of the schema: see stat --versions (the newest)")
	}
}

// inVersion returns s in the version that --schema-version names, if any.
func (a *app) inVersion(s *store.Stream) (*store.Stream, error) {
	h := s.Versions()
	switch {
	case !a.version.set():
		return s, nil
	case a.version.v > h.Len():
		return nil, usagef("--schema-version %d: the newest version of %s is %d", a.version.v, a.stream, h.Len())
	}
	return s.WithSchema(h.Version(a.version.v).Schema)
}

// forInput returns s in the version of the input. Text is matched by name, also with retired fields.
func (a *app) forInput(s *store.Stream, raw bool) (*store.Stream, error) {
	h := s.Versions()
	switch {
	case a.version.set():
		return a.inVersion(s)
	case raw && h.Len() > 1:
		return nil, usagef("%w: %s has %d versions, and raw records do not identify theirs: give --schema-version; "+
			"ledgerctl stat %[2]s --versions lists them", stream.ErrSchemaChanged, a.stream, h.Len())
	}
	return s.WithSchema(h.Newest().Stored)
}

// alterSchema makes a change that includes the schema or the meanings, in all partitions.
func (a *app) alterSchema(ctx context.Context, s *store.Stream, location string, c stream.Change) error {
	before, statedBefore := s.Versions().Len(), s.Versions().Meanings().Clone()
	now, err := s.Alter(ctx, c)
	if errors.Is(err, schema.ErrNeedsMigration) {
		if connect.IsRemote(location) {
			location = "DIR"
		}
		return usagef("%w: ledgerctl migrate %s NEW --%s", err, location,
			strings.Join(spellChange(*c.Schema), " --"))
	} else if err != nil {
		return asUsage(err)
	}
	if n := s.Versions().Len(); n > before {
		a.note("altered %s: schema version %d: %s", location, n, now.Schema)
	} else if c.Schema != nil {
		a.note("%s already has schema version %d: %s", location, n, now.Schema)
	}
	if c.Meanings != nil {
		a.note("altered %s: meanings: %s", location, cmp.Or(roles.Spell(versionsOf(now)), "none"))
	}
	if c.Schema != nil {
		for _, added := range c.Schema.Add {
			if null, ok := now.Meanings.Clone().Null[added.Field.Name]; ok && null != 0 && added.Default == 0 {
				a.note("the earlier records have 0 in %s: its default is not its null", added.Field.Name)
			}
		}
	}
	for field, null := range statedBefore.Null {
		if own, ok := now.Meanings.Clone().Null[field]; ok && own != null {
			m, _ := s.Versions().Member(s.Versions().Newest().Stored, field)
			a.note("records that have the earlier null of %s now count with the number %s", m.Name, m.AppendValue(nil, null))
		}
	}
	if now.Meanings.IsRequired() && !maps.EqualFunc(statedBefore.Values, now.Meanings.Values, maps.Equal) {
		a.note("restart any running writer that appends words such as buy: it still stores the earlier values")
	}
	if c != (stream.Change{Schema: c.Schema, Meanings: c.Meanings}) {
		a.note("altered %s: %s", location, settings(now))
	}
	return nil
}

// versionsOf returns the history and the meanings of a stream with the settings c.
func versionsOf(c store.Config) *schema.History {
	return stream.Info{Schema: c.Schema, History: c.History, Meanings: c.Meanings}.Versions()
}

// versions lists the versions of a plain stream's or one partition's schema.
func (a *app) versions(ctx context.Context, part *store.Stream, l *listFlags) error {
	d, err := describe(ctx, part)
	if err != nil {
		return err
	}
	h := versionsOf(d.Config)
	w := a.listing(l, []listing.Column{{Name: "version", Kind: listing.Number}, {Name: "from_seq", Kind: listing.Exact},
		{Name: "width", Kind: listing.Number}, {Name: "schema"}, {Name: "change", Null: true}})
	var row listing.Row
	for n := 1; n <= h.Len(); n++ {
		v := h.Version(n)
		row.Reset()
		row.Int(int64(n))
		row.Uint(max(v.From, uint64(d.Stats.StartSeq)))
		row.Int(int64(v.Schema.Width()))
		row.Text(v.Schema.String())
		if n == 1 {
			row.Empty()
		} else {
			row.Text(strings.Join(spellChange(h.Change(n)), "; "))
		}
		if err := w.Write(&row); err != nil {
			return err
		}
	}
	return w.Close()
}

// noteVersions points to stat --versions, once for a set.
func (a *app) noteVersions(c store.Config) {
	if c.History != nil && (a.part == nil || a.part.partition == 0) {
		a.note("the schema has %d versions; --versions lists them", c.History.Len())
	}
}

// schemaChangedHint is the hint for a value that does not fit the version in which a command reads.
func schemaChangedHint(dir string) string {
	return fmt.Sprintf("run it again with the newest version; ledgerctl stat %s --versions lists them", dir)
}
