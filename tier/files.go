package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

const consumerSuffix = ".json"

// ownFile reports whether a root may have a file of that name: nothing else is ever written
// by a restore.
func ownFile(name string) bool {
	if folder, base := path.Split(name); folder == metafile.Consumers+"/" {
		consumer, ok := strings.CutSuffix(base, consumerSuffix)
		return ok && metafile.CheckName(consumer) == nil
	}
	return name == metafile.StreamFile || name == metafile.DropsFile || name == metafile.ProducersFile ||
		metafile.Sidecar(name)
}

// smallFiles are the files of a stream that go with its segments, by name.
type smallFiles struct {
	content map[string][]byte
	set     *Membership // nil unless the stream is a partition

	corruptDictionary []byte // set aside from content; nil unless the file is corrupt

	evidence map[int]int64 // see evidenceSizes; empty without tamper evidence

	producersAt func(end uint64) ([]byte, error) // their file for a copy that ends there, or nil
}

// readFiles reads what must not be ahead of the records: how far consumers and imports are.
func (t *Tier) readFiles() (*smallFiles, error) {
	f := &smallFiles{content: make(map[string][]byte)}
	f.producersAt = func(end uint64) ([]byte, error) {
		info, err := t.currentInfo() // the journals have the newest schema
		if err != nil {
			return nil, err
		}
		files := streamdir.Producers{FS: t.fsys, Dir: info.Dir, ID: info.ID, Capacity: info.Capacity,
			Numbered: info.Numbered, Width: info.Versions().Newest().Stored.Width()}
		return files.UpTo(end)
	}
	if err := f.read(t, metafile.ImportsFile); err != nil {
		return nil, err
	}
	entries, err := t.fsys.ReadDir(filepath.Join(t.dir, metafile.Consumers))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if name := metafile.Consumers + "/" + e.Name; e.Regular && ownFile(name) {
			if err := f.read(t, name); err != nil {
				return nil, err
			}
		}
	}
	return f, nil
}

// readAfter reads what must not be behind the records of a snapshot.
func (f *smallFiles) readAfter(t *Tier) error {
	sizes, err := f.readSettings(t)
	if err != nil {
		return err
	}
	if err := errors.Join(f.read(t, metafile.DropsFile), f.read(t, metafile.DictionaryFile)); err != nil {
		return err
	}
	f.omitCorruptDictionary()
	return f.keepEvidence(t, sizes)
}

func (f *smallFiles) read(t *Tier, name string) error {
	p := filepath.Join(t.dir, filepath.FromSlash(name))
	e, err := t.fsys.Stat(p)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !e.Regular {
		return nil
	}
	if err == nil {
		f.content[name], err = streamdir.Read(t.fsys, p, sidecarMax)
	}
	if errors.Is(err, fs.ErrNotExist) { // a consumer that was forgotten meanwhile
		delete(f.content, name)
		return nil
	}
	return err
}

// producers makes the file of producers for a copy of the stream that ends at end.
func (f *smallFiles) producers(end uint64) error {
	b, err := f.producersAt(end)
	if err != nil {
		return err
	}
	delete(f.content, metafile.ProducersFile)
	if b != nil {
		f.content[metafile.ProducersFile] = b
	}
	return nil
}

// consumers returns the names of the consumers' files, sorted. The result is not nil.
func (f *smallFiles) consumers() []string {
	names := []string{}
	for name := range f.content {
		if isConsumerFile(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func isConsumerFile(name string) bool { return strings.HasPrefix(name, metafile.Consumers+"/") }

// settings are the files whose change is worth a root without a new segment, as is that of a consumer.
// drops.json tells a thin restore which segments had left the disk.
var settings = []string{metafile.StreamFile, metafile.DictionaryFile, metafile.ImportsFile, metafile.DropsFile,
	metafile.StateFile}

// leaves reports whether a root's file stays, because f has none to replace it.
func (f *smallFiles) leaves(r objectRef) bool {
	return f.lost(r) || (isState(r) && f.content[metafile.StateFile] == nil)
}

// news reports whether the stream's settings or consumers aren't those of a root.
func (f *smallFiles) news(r *manifest) bool {
	names, stored := slices.Concat(settings, f.consumers()), make(map[string]Sum)
	for _, x := range r.Files {
		if f.leaves(x) {
			continue
		}
		stored[x.Name] = x.SHA256
		if isConsumerFile(x.Name) && f.content[x.Name] == nil {
			names = append(names, x.Name)
		}
	}
	for _, name := range names {
		sum, inRoot := stored[name]
		b, ok := f.content[name]
		if ok != inRoot || ok && sum != sha256.Sum256(b) {
			return true
		}
	}
	return f.set != nil && !reflect.DeepEqual(f.set, r.Set)
}

// store stores the files that the root before doesn't have, and names them in next.
func (f *smallFiles) store(ctx context.Context, t *Tier, next *manifest) error {
	if err := f.producers(next.End); err != nil {
		return err
	}
	if err := t.keepRecordedDays(ctx, next, f); err != nil {
		return err
	}
	if err := t.noteRaise(ctx, next, f); err != nil {
		return err
	}
	before := next.Files
	next.Files = slices.DeleteFunc(slices.Clone(before), func(r objectRef) bool {
		return !isEvidenceFile(r.Name) && !isKeyRun(r) && !f.leaves(r)
	})
	used := make(map[string]bool) // keys
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(uploadsTogether)
	for name, b := range f.content {
		r := objectRef{Name: name, Root: next.Number, Size: int64(len(b)), SHA256: sha256.Sum256(b)}
		if i := slices.IndexFunc(before, func(x objectRef) bool { return x.SHA256 == r.SHA256 }); i >= 0 {
			r.Root = before[i].Root
		} else if key := r.key(); !used[key] {
			g.Go(func() error { return t.store.putBytes(gctx, key, b) })
		}
		used[r.key()] = true
		next.Files = append(next.Files, r)
	}
	if err := g.Wait(); err != nil {
		return err
	}
	next.supersede(before)
	return t.storeEvidence(ctx, next, f.evidence)
}

func byName(a, b objectRef) int { return strings.Compare(a.Name, b.Name) }

// supersede sorts the root's files, and lists those of before that it no longer uses as dying.
func (r *manifest) supersede(before []objectRef) {
	slices.SortFunc(r.Files, byName)
	used := make(map[string]bool)
	for _, f := range r.Files {
		used[f.key()] = true
	}
	for _, f := range before {
		if !used[f.key()] {
			used[f.key()] = true
			r.Dying = append(r.Dying, doomed{Key: f.key(), SHA256: f.SHA256, Root: r.Number})
		}
	}
	r.forgetSuperseded()
}

// smallFile fetches and checks one of a root's files.
func (s *store) smallFile(ctx context.Context, f objectRef) ([]byte, error) {
	b, err := s.whole(ctx, f.key(), sidecarMax)
	if err == nil && sha256.Sum256(b) != f.SHA256 {
		err = s.corrupt(f.key(), errors.New("checksum mismatch"))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, s.needed(f.key(), 0, 0, err))
	}
	return b, nil
}
