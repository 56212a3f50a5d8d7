package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// inspect opens the destination without a lock, and reads its schema, keys and dictionary.
func (im *importer) inspect(ctx context.Context, inputs []input) (err error) {
	im.dest, err = im.db.Open(ctx, im.name, store.OpenOptions{})
	_, _, member := im.db.Backend().Split(im.name) // a missing partition cannot be created
	missing := errors.Is(err, stream.ErrNotFound) && (im.direct || !member)
	if im.o.Preset.Same { // the presets of venues have fixed columns
		if err := source.FindFolders(filesOf(inputs), missing); err != nil {
			return err
		}
	}
	if missing {
		im.dict = dictionary.New([16]byte{})
		if im.schema, err = im.newSchema(inputs); err != nil {
			return err
		}
		return im.newMeanings(inputs)
	} else if err != nil {
		return err
	}
	if err := im.useVersions(); err != nil {
		return err
	}
	if err := im.checkSchema(); err != nil {
		return err
	}
	if im.awaitsSides(ctx) {
		im.sideWord = new(atomic.Bool)
	}
	if err := im.o.overrides.Check(im.schema); err != nil {
		return err
	}
	if err := im.o.noteDurability(ctx, im.dest); err != nil {
		return err
	}
	if err := im.recoverDestination(); err != nil {
		return err
	}
	k := newKeys(im.schema, im.o.Preset.Key)
	if k != nil && im.o.Dedupe {
		if err := im.loadKeys(ctx, k); err != nil {
			return fmt.Errorf("--dedupe reads the whole stream: %w", err)
		}
	} else if im.o.Dedupe {
		if err := im.findEnds(ctx); err != nil {
			return fmt.Errorf("%s reads the stream: %w", im.o.comparer(), err)
		}
	}
	if im.o.Dedupe { // for admit
		if err := im.findRemovals(ctx); err != nil {
			return fmt.Errorf("%s reads the stream: %w", im.o.comparer(), err)
		}
	}
	if im.direct {
		return im.inspectDirectory(k)
	}
	if all, err := im.dest.Describe(ctx); err == nil { // the append role does not show settings
		im.appendTime = all[0].Config.AppendTime
	}
	im.guard = codeguard.New(codeguard.SourceOf(im.dest.Source()), im.schema)
	im.dict, err = im.dest.DictionaryOnDemand(ctx)
	return err
}

// awaitsSides reports whether nothing has said yet what the numbers of the destination's side mean.
func (im *importer) awaitsSides(ctx context.Context) bool {
	return roles.Resolve(im.dest.Versions(), im.schema, nil, nil).AwaitsSides() && !host.IsImported(ctx, im.dest)
}

// inspectDirectory completes inspect for a destination that the import writes itself. k may be nil.
func (im *importer) inspectDirectory(k *keys) error {
	r, err := stream.OpenReaderWith(im.o.Dir, stream.ReadOptions{Schema: im.schema})
	if err != nil {
		return err
	}
	defer r.Close()
	im.appendTime = r.Info().AppendTime
	im.openLocal(r)
	if im.end = r.Cursors().Published; im.compared != nil {
		im.end = im.compared[0]
	}
	if im.dict, err = openDictionary(im.o.Dir, r.Info().ID); err == nil && k != nil && !im.o.Dedupe {
		im.known, err = newKnown(k, r)
	}
	return err
}

// newMeanings decides what a new stream states, and makes the conversions obey that.
func (im *importer) newMeanings(inputs []input) (err error) {
	if im.o.Stream.Meanings != nil {
		im.meanings, err = roles.State(schema.NewHistory(im.schema), im.o.Stream.Meanings)
	} else {
		im.meanings, err = im.o.Preset.MeaningsFor(filesOf(inputs), im.schema)
	}
	if err != nil {
		return err
	}
	reading := roles.Read(roles.Resolve(schema.NewHistory(im.schema).WithMeanings(im.meanings), im.schema, nil, nil))
	im.hasStringsAsSide = reading.IsTable && im.o.Preset.TakesText(roles.Side)
	if inferred := im.o.Inferred; inferred != nil && inferred.IsChecked {
		err = im.ruleOut(reading.Undecided())
	}
	if im.meanings.IsRequired() {
		im.versions = source.Versions{History: schema.NewHistory(im.schema).WithMeanings(im.meanings)}
	}
	return err
}

// recoverDestination becomes the writer early if recovery may keep records that a read does not show. The import
// would not compare with them, and append them again.
func (im *importer) recoverDestination() error {
	if !im.o.Dedupe || im.o.DryRun {
		return nil
	}
	err := host.RecoverUnconfirmed(im.dest)
	if errors.Is(err, stream.ErrLocked) { // the writer is alive, and the append will report that
		return nil
	}
	return err
}

// checkSchema refuses an existing stream if the flags have asked for another schema.
func (im *importer) checkSchema() error {
	if !im.o.SameSchema || im.o.Schema == nil {
		return nil
	}
	wanted, err := source.WithUUIDsOf(im.schema, im.o.Schema)
	if err == nil && !im.versions.Has(im.schema, wanted) {
		return fmt.Errorf("the stream already exists with %s, not %s", im.schema, wanted)
	}
	return err
}

// noteDurability reports a requested durability that an existing stream does not have.
func (o Options) noteDurability(ctx context.Context, s *store.Stream) error {
	if !o.DurabilityGiven {
		return nil
	}
	all, err := s.Describe(ctx)
	if errors.Is(err, wire.ErrAccess) { // the append role does not show settings
		o.Note(importing.DurabilityNote, o.Stream.Durability, s.Name(), "its own")
		return nil
	}
	if err == nil && all[0].Config.Durability != o.Stream.Durability {
		o.Note(importing.DurabilityNote, o.Stream.Durability, s.Name(), all[0].Config.Durability)
	}
	return err
}

// scanKeys adds the keys of the compared records that a request selects to im.known.
func (im *importer) scanKeys(ctx context.Context, r store.ScanRequest) error {
	parts, err := im.dest.Parts(ctx) // one by one, because the order does not matter
	var rows []byte
	r.OnNote = func(string) {}
	first := !im.known.scanned
	im.known.scanned = true
	for i, part := range parts[:min(len(parts), len(im.compared))] {
		r.To = &im.compared[i]
		for found, err := range part.Scan(ctx, r) {
			if errors.Is(err, stream.ErrDropped) && found.Cursor != nil {
				if errors.Is(err, stream.ErrTiered) && im.stopsForOverlap() {
					return fmt.Errorf("some records of %s cannot be compared with the rows, and %s: %w", part.Name(),
						acceptAdvice, err)
				}
				if first && errors.Is(err, stream.ErrTiered) && im.o.Preset.IsFIX() {
					im.o.Note("%s cannot check all of %s, and may append duplicates: %v",
						im.o.comparer(), part.Name(), err)
				}
				continue
			}
			if err == nil {
				rows, err = found.AppendRows(rows[:0])
			}
			if err != nil {
				return err
			}
			for record := range slices.Chunk(rows, im.schema.Width()) {
				if _, err := im.known.keys.add(record); err != nil {
					return err
				}
			}
		}
	}
	return err
}

// findEnds notes where each partition ends.
func (im *importer) findEnds(ctx context.Context) error {
	parts, err := im.dest.Parts(ctx)
	im.compared = make([]stream.Seq, len(parts))
	for i := 0; i < len(parts) && err == nil; i++ {
		im.compared[i], err = parts[i].Locate(ctx, store.Start{End: true})
	}
	return err
}

// hasNewKey reports whether a record's key contains a string that the destination lacks. Its
// provisional code may equal a stored code whose string was lost.
func (im *importer) hasNewKey(record []byte) bool {
	return !im.direct && slices.ContainsFunc(im.known.keys.fields, func(field int) bool {
		name, code := im.schema.Field(field).Name, im.schema.Uint(record, field)
		return code > uint64(im.texts[im.dict.OriginalName(name)]) && code <= uint64(im.dict.Len(name))
	})
}

// ensure creates and opens the destination if inspect did not find it.
func (im *importer) ensure(ctx context.Context) (created bool, err error) {
	if im.dest != nil {
		return false, nil
	}
	c := store.Config{Schema: im.schema, Capacity: im.o.Stream.Capacity, Durability: im.o.Stream.Durability,
		Meanings: im.meanings}
	refused := im.db.Create(ctx, im.name, c)
	onlyConfirms := c.Meanings != nil && !c.Meanings.Required
	if onlyConfirms && errors.Is(refused, errors.ErrUnsupported) { // a cluster at a low level
		c.Meanings = nil
		refused = im.db.Create(ctx, im.name, c)
	}
	if refused != nil && !errors.Is(refused, stream.ErrExists) {
		return false, fmt.Errorf("no stream %s, and it cannot be created: %w", im.name, refused)
	}
	if im.dest, err = im.db.Open(ctx, im.name, store.OpenOptions{Schema: im.schema}); err != nil {
		return false, errors.Join(refused, err)
	}
	if refused != nil { // someone else was faster
		theirs := im.dest.Versions().Meanings()
		if (theirs.IsRequired() || im.meanings.IsRequired()) && !theirs.Equal(im.meanings) {
			return false, fmt.Errorf("%s was just created with other meanings: import again", im.name)
		}
		return false, im.o.noteDurability(ctx, im.dest)
	}
	im.o.Note("created %s: %s", im.name, im.schema)
	return true, nil
}

// remove deletes the empty stream that ensure has created.
func (im *importer) remove(ctx context.Context) error {
	if im.direct {
		finish := backup.Withdrawing(im.o.Dir)
		defer finish()
	}
	err := im.dest.Close()
	if im.dest = nil; err == nil {
		err = im.db.Remove(ctx, im.name)
	}
	if err == nil {
		im.o.Note("removed %s again", im.name)
	}
	return err
}

// useVersions makes the import use the newest stored schema of the open destination.
func (im *importer) useVersions() (err error) {
	h := im.dest.Versions()
	im.schema = im.dest.Schema()
	if h.Len() == 1 && !h.Meanings().IsRequired() {
		return nil
	}
	view, err := im.dest.WithSchema(h.Newest().Stored)
	if err != nil {
		return err
	}
	im.dest, im.schema, im.versions = view, view.Schema(), source.Versions{History: h}
	im.o.Preset.Key = im.versions.CurrentNames(im.o.Preset.Key)
	return nil
}

// openDictionary returns a stream's dictionary without reading the entries of a large one. If a lookup
// fails, so does Save, which precedes each append.
func openDictionary(dir string, id [16]byte) (*dictionary.Dictionary, error) {
	return dictionary.OpenOnDemand(dir, id, nil)
}
