package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// An upload replaces the bucket's small files with the stream's. A dictionary that has lost strings is the
// exception, because the bucket may then have the only copy of its strings. Records are still uploaded.

// omitCorruptDictionary sets a corrupt dictionary aside, so that it replaces no other copy.
func (f *smallFiles) omitCorruptDictionary() {
	if !f.hasDictionary() {
		return
	}
	err := metafile.CheckSidecar(metafile.DictionaryFile, f.content[metafile.DictionaryFile], "")
	if errors.Is(err, disk.ErrCorrupt) {
		f.corruptDictionary = append([]byte{}, f.content[metafile.DictionaryFile]...) // not nil for an empty file
		delete(f.content, metafile.DictionaryFile)
	}
}

func (f *smallFiles) hasDictionary() bool {
	_, ok := f.content[metafile.DictionaryFile]
	return ok
}

// dictionaryLoss says why f has no dictionary.
func (f *smallFiles) dictionaryLoss() string {
	if f.corruptDictionary != nil {
		return "corrupt"
	}
	return "missing"
}

// lost reports whether r is a dictionary that the stream no longer has. It stays in the root.
func (f *smallFiles) lost(r objectRef) bool {
	return r.Name == metafile.DictionaryFile && !f.hasDictionary()
}

// fallBackOnCorruptDictionary puts a corrupt dictionary back if root has no other. Without any, a restored stream
// would print its codes as plain numbers and report nothing.
func (f *smallFiles) fallBackOnCorruptDictionary(root *manifest) {
	if f.corruptDictionary != nil && !f.hasDictionary() && !slices.ContainsFunc(root.Files, f.lost) {
		f.content[metafile.DictionaryFile] = f.corruptDictionary
	}
}

// keepDictionary warns if the stream has lost its dictionary. If the tail up to end has a newer one than base, it adds
// that to f, because the next root or epoch takes the place of those pieces.
func (t *Tier) keepDictionary(ctx context.Context, base *manifest, f *smallFiles, end uint64) error {
	corrupt := f.corruptDictionary != nil
	if corrupt {
		delete(f.content, metafile.DictionaryFile) // an earlier step chose it for another base
	}
	if f.hasDictionary() {
		return t.keepStrings(ctx, base, f)
	}
	shipped, err := t.shippedDictionary(ctx, base, end)
	if err != nil {
		return err
	}
	if corrupt || shipped != nil || slices.ContainsFunc(base.Files, f.lost) {
		t.store.warn.lostDictionary(t.dir, f.dictionaryLoss())
	}
	if shipped != nil {
		f.content[metafile.DictionaryFile] = shipped
	}
	f.fallBackOnCorruptDictionary(base)
	return nil
}

// keepDictionaryInTail is keepDictionary for a piece that continues the tail. The earlier pieces stay in use, so it
// downloads none of them.
func (t *Tier) keepDictionaryInTail(ctx context.Context, root *manifest, f *smallFiles) error {
	if f.hasDictionary() {
		return t.keepStrings(ctx, root, f)
	}
	corrupt := f.corruptDictionary != nil
	inTail := t.tail.hadDictionary.Load()
	if corrupt || inTail || slices.ContainsFunc(root.Files, f.lost) {
		t.store.warn.lostDictionary(t.dir, f.dictionaryLoss())
	}
	if !inTail {
		f.fallBackOnCorruptDictionary(root)
	}
	return nil
}

// A mergedDictionary is the last result of keepStrings, which saves downloading the bucket's copy at each upload.
type mergedDictionary struct {
	own, stored Sum
	content     []byte
}

// keepStrings adds the strings that only root has to the dictionary in f. Their sizes do not tell which has more,
// because an indexed file shrinks when it is rewritten.
func (t *Tier) keepStrings(ctx context.Context, root *manifest, f *smallFiles) error {
	const name = metafile.DictionaryFile
	own := f.content[name]
	i := slices.IndexFunc(root.Files, func(r objectRef) bool { return r.Name == name })
	if i < 0 {
		return nil
	}
	m := mergedDictionary{own: sha256.Sum256(own), stored: root.Files[i].SHA256}
	if size := root.Files[i].Size; size > 0 && size <= int64(len(own)) && sha256.Sum256(own[:size]) == m.stored {
		return nil // it is the same file, perhaps with later commits
	}
	if last := t.tail.merged.Load(); last != nil && last.own == m.own && last.stored == m.stored {
		f.content[name] = last.content
		return nil
	}
	stored, err := t.storedDictionary(ctx, root.Files[i])
	if err != nil {
		return err
	}
	m.content, err = t.mergeStrings(own, stored)
	if err != nil {
		return err
	}
	f.content[name] = m.content
	t.tail.merged.Store(&m)
	return nil
}

// mergeStrings returns own with the strings of stored. A string can have only one code, so if one was learned again,
// stored is kept in the stream's quarantine.
func (t *Tier) mergeStrings(own, stored []byte) ([]byte, error) {
	const name = metafile.DictionaryFile
	if metafile.CheckSidecar(name, stored, t.id()) != nil || metafile.DictionaryCovers(own, stored) {
		return own, nil
	}
	t.store.warn.lostDictionary(t.dir, "incomplete")
	if merged, _, _ := metafile.MergeDictionaries(own, stored); merged != nil { // on failure, stored is quarantined
		own = merged
	}
	if !metafile.DictionaryCovers(own, stored) {
		if _, err := streamdir.CopyAside(t.fsys, t.dir, name, stored); err != nil {
			return nil, fmt.Errorf("keep the bucket's dictionary: %w", err)
		}
		if err := disk.SyncNames(t.fsys, filepath.Join(t.dir, metafile.Quarantine)); err != nil {
			return nil, err
		}
	}
	return metafile.IndexDictionary(name, own)
}

// storedDictionary downloads a root's dictionary. A damaged one is a warning, and nil.
func (t *Tier) storedDictionary(ctx context.Context, ref objectRef) ([]byte, error) {
	b, err := t.store.whole(ctx, ref.key(), sidecarMax)
	if err == nil && sha256.Sum256(b) != ref.SHA256 {
		err = t.store.corrupt(ref.key(), errors.New("checksum mismatch"))
	}
	err = t.store.needed(ref.key(), 0, 0, err)
	if damage(err) {
		t.store.warn.damaged(fmt.Errorf("%s: %w", ref.Name, err))
		return nil, nil
	}
	return b, err
}

// shippedDictionary returns the newest dictionary of the pieces between root and end, or nil.
func (t *Tier) shippedDictionary(ctx context.Context, root *manifest, end uint64) ([]byte, error) {
	if !t.tail.hadDictionary.Load() {
		return nil, nil // so a stream without strings does not download its tail for each upload
	}
	chain, err := t.store.pieces(ctx, root.Epoch, root.End)
	if err != nil {
		return nil, err
	}
	for _, p := range slices.Backward(chain) {
		if p.end > end {
			continue // stored during this upload, perhaps with the stream's first string
		}
		head, files, _, err := t.store.piece(ctx, p, root.Owner)
		if err != nil || !head.follows(root) {
			return nil, err
		}
		if b := files[metafile.DictionaryFile]; b != nil {
			return b, nil
		}
	}
	return nil, nil
}

// noteDictionary is called with the files of each piece that is stored or compared.
func (s *shipper) noteDictionary(files map[string][]byte) {
	if files[metafile.DictionaryFile] != nil {
		s.hadDictionary.Store(true)
	}
}
