package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
)

// An EvidenceLog is one generation of a stream's tamper evidence. Its files are among Root.Files.
type EvidenceLog struct {
	Generation int   `json:"generation"`
	End        int64 `json:"end,string"` // of its last complete frame, in bytes
}

const (
	evidencePrefix = metafile.Evidence + "/"

	// evidenceMax bounds a log in a root. More files than this would not fit into one.
	evidenceMax = evidencelog.ChunkSize * (rootMax / 128)
)

func isEvidenceFile(name string) bool {
	base, ok := strings.CutPrefix(name, evidencePrefix)
	_, _, valid := evidencelog.ParseName(base)
	return ok && valid
}

func (r *manifest) checkEvidence() error {
	last := 0
	for _, l := range r.Evidence {
		if l.Generation <= last || l.Generation > evidencelog.GenerationMax || l.End <= 0 || l.End > evidenceMax {
			return fmt.Errorf("invalid evidence: generation %d with %d bytes", l.Generation, l.End)
		}
		last = l.Generation
	}
	return nil
}

// evidenceEnds returns the end of each generation.
func (r *manifest) evidenceEnds() map[int]int64 {
	ends := make(map[int]int64)
	for _, l := range r.Evidence {
		ends[l.Generation] = l.End
	}
	return ends
}

// evidenceRefs returns the files of the evidence by their names within its folder.
func (r *manifest) evidenceRefs() map[string]objectRef {
	refs := make(map[string]objectRef)
	for _, f := range r.Files {
		if name, ok := strings.CutPrefix(f.Name, evidencePrefix); ok {
			refs[name] = f
		}
	}
	return refs
}

func newestGeneration(ends map[int]int64) int {
	return slices.Max(slices.AppendSeq([]int{0}, maps.Keys(ends)))
}

// evidenceSizes returns the bytes that each generation has on the disk. An upload takes no frame beyond
// them, so the log does not describe a schema or a string that the files read afterwards lack.
func (t *Tier) evidenceSizes() (map[int]int64, error) {
	entries, err := t.fsys.ReadDir(evidencelog.Folder(t.dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	sizes := make(map[int]int64)
	for _, e := range entries {
		if generation, chunk, ok := evidencelog.ParseName(e.Name); ok {
			sizes[generation] = max(sizes[generation], chunk*evidencelog.ChunkSize+e.Size)
		}
	}
	return sizes, err
}

// readSettings reads stream.json, and returns the evidenceSizes of a moment at which it had that content. The log
// then has the alteration for each schema version, without which a restored stream would look forged.
func (f *smallFiles) readSettings(t *Tier) (sizes map[int]int64, err error) {
	if err := f.read(t, metafile.StreamFile); err != nil {
		return nil, err
	}
	for {
		before := f.content[metafile.StreamFile]
		if sizes, err = t.evidenceSizes(); err != nil {
			return nil, err
		}
		if err := f.read(t, metafile.StreamFile); err != nil {
			return nil, err
		}
		if bytes.Equal(before, f.content[metafile.StreamFile]) {
			return sizes, nil
		}
	}
}

// keepEvidence sets f.evidence to the sizes that readSettings returned.
func (f *smallFiles) keepEvidence(t *Tier, sizes map[int]int64) error {
	m, err := metafile.DecodeStream(metafile.StreamFile, f.content[metafile.StreamFile])
	if err != nil || !m.Evidence {
		return err
	}
	if f.evidence = sizes; len(sizes) == 0 { // it was enabled in between
		f.evidence, err = t.evidenceSizes()
	}
	if err == nil && len(f.evidence) == 0 {
		t.store.warn.damaged(fmt.Errorf("%s: the evidence log is missing", evidencelog.Folder(t.dir)))
	}
	return err
}

func (t *Tier) evidenceLog(generation int) evidencelog.Log {
	return evidencelog.Log{FS: t.fsys, Dir: t.dir, Generation: generation}
}

// readEvidence returns at most n bytes of a log from an offset on.
func readEvidence(l evidencelog.Log, offset, n int64) ([]byte, error) {
	b := make([]byte, n)
	got, err := l.ReadAt(b, offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:got], err
}

func (t *Tier) rolledBack(root *manifest, generation int) error {
	return fmt.Errorf("%w: the bucket has tamper evidence of generation %d that this copy lacks; restore the stream, "+
		"or run ledgerctl evidence new-generation", t.shorter(root), generation)
}

// comparedBytes is how much of a log's end must match. It spans several signed roots, which cover the rest.
const comparedBytes = 4 << 10

// extendsEvidence reports whether a local log begins with the end bytes that the bucket has.
func extendsEvidence(l evidencelog.Log, end int64, refs map[string]objectRef) (bool, error) {
	for first := max(0, end-comparedBytes) / evidencelog.ChunkSize * evidencelog.ChunkSize; first < end; {
		size := min(evidencelog.ChunkSize, end-first)
		b, err := readEvidence(l, first, size)
		ref, listed := refs[evidencelog.Name(l.Generation, first/evidencelog.ChunkSize)]
		if err != nil || int64(len(b)) < size || listed && sha256.Sum256(b) != ref.SHA256 {
			return false, err
		}
		first += size
	}
	return true, nil
}

// evidenceAfter returns where the logs of those sizes end, for each one that extends what root has. It scans
// from known, or else from root's ends. It is ErrForked if the current log does not extend the bucket's.
// An abandoned generation may differ: the bucket then keeps its own.
func (t *Tier) evidenceAfter(root *manifest, sizes, known map[int]int64) (map[int]int64, error) {
	stored, refs, ends := root.evidenceEnds(), root.evidenceRefs(), make(map[int]int64)
	current, newest := newestGeneration(sizes), newestGeneration(stored)
	if current < newest {
		return nil, t.rolledBack(root, newest)
	}
	for generation, size := range sizes {
		l, from := t.evidenceLog(generation), stored[generation]
		if generation < newest && from >= size && hasAll(refs, l.Files(from)) {
			continue
		}
		if ok, err := extendsEvidence(l, from, refs); err != nil {
			return nil, err
		} else if !ok && generation == current {
			return nil, t.rolledBack(root, generation)
		} else if !ok {
			continue
		}
		end, err := completeFrames(l, max(from, known[generation]), size)
		if errors.Is(err, ErrCorrupt) { // the frames before it are valid, and the records must not wait
			if generation == current {
				t.store.warn.damaged(err)
			}
		} else if err != nil {
			return nil, err
		}
		if end > 0 {
			ends[generation] = end
		}
	}
	return ends, nil
}

func hasAll(refs map[string]objectRef, files []evidencelog.File) bool {
	return !slices.ContainsFunc(files, func(f evidencelog.File) bool { return refs[f.Name].Size != f.Size })
}

var errLimit = errors.New("the frame is beyond the limit")

// completeFrames returns the end of the frames that lie between two offsets, also with an error.
func completeFrames(l evidencelog.Log, from, limit int64) (int64, error) {
	end, err := l.Scan(from, func(offset int64, payload []byte) error {
		if offset+evidencelog.FrameSize(payload) > limit {
			return errLimit
		}
		return nil
	})
	if errors.Is(err, errLimit) {
		err = nil
	}
	return end, err
}

// evidenceNews reports whether the disk has evidence that root lacks.
func (t *Tier) evidenceNews(root *manifest, f *smallFiles) (bool, error) {
	ends, err := t.evidenceAfter(root, f.evidence, nil)
	stored := root.evidenceEnds()
	maps.DeleteFunc(ends, func(generation int, end int64) bool { return end == stored[generation] })
	return len(ends) > 0, err
}

// storeEvidence stores the files of the evidence that next does not list yet, and lists them.
func (t *Tier) storeEvidence(ctx context.Context, next *manifest, sizes map[int]int64) error {
	ends, err := t.evidenceAfter(next, sizes, nil)
	if err != nil || len(ends) == 0 {
		return err
	}
	before, refs, all := next.evidenceRefs(), next.evidenceRefs(), next.evidenceEnds()
	for generation, end := range ends {
		l := t.evidenceLog(generation)
		for _, f := range l.Files(end) {
			if refs[f.Name].Size == f.Size {
				continue
			}
			b, err := l.Content(f)
			if err != nil {
				return err
			}
			r := objectRef{Name: evidencePrefix + f.Name, Root: next.Number, Size: f.Size, SHA256: sha256.Sum256(b)}
			if err := t.store.put(ctx, r.key(), bytes.NewReader(b), r.SHA256); err != nil {
				return err
			}
			refs[f.Name] = r
		}
		all[generation] = end
	}
	next.Evidence = nil
	for _, generation := range slices.Sorted(maps.Keys(all)) {
		next.Evidence = append(next.Evidence, EvidenceLog{generation, all[generation]})
	}
	next.Files = slices.DeleteFunc(next.Files, func(r objectRef) bool { return isEvidenceFile(r.Name) })
	next.Files = slices.AppendSeq(next.Files, maps.Values(refs))
	next.supersede(slices.SortedFunc(maps.Values(before), byName))
	return nil
}

// storeAllEvidence is storeEvidence of every frame, for a replica whose other files stay as they are.
func (t *Tier) storeAllEvidence(ctx context.Context, next *manifest) error {
	sizes, err := t.evidenceSizes()
	if err != nil {
		return err
	}
	return t.storeEvidence(ctx, next, sizes)
}
