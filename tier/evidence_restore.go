package tier

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
)

// restoreEvidence writes the tamper evidence of a stream that has any, and marks it as a copy.
func (r *restore) restoreEvidence(ctx context.Context) error {
	if !r.stream.Evidence {
		return nil
	}
	if err := evidencelog.MarkCopy(r.fsys, r.dest, r.end); err != nil {
		return err
	}
	ends, refs := r.root.evidenceEnds(), r.root.evidenceRefs()
	for generation, end := range ends {
		var err error
		if ends[generation], err = r.restoreLog(ctx, r.evidenceLog(generation), end, refs); err != nil {
			return err
		}
	}
	for _, x := range r.extents {
		// Any prefix of a log is valid, so frames after a gap are left out.
		end := ends[x.generation]
		if skip := end - x.offset; skip >= 0 && skip < int64(len(x.frames)) {
			if err := r.evidenceLog(x.generation).Extend(end, x.frames[skip:]); err != nil {
				return err
			}
			ends[x.generation] = x.offset + int64(len(x.frames))
		}
	}
	return nil
}

func (r *restore) evidenceLog(generation int) evidencelog.Log {
	return evidencelog.Log{FS: r.fsys, Dir: r.dest, Generation: generation}
}

// restoreLog writes the files of one log, and returns its end. A salvage stops at the first file that is lost.
func (r *restore) restoreLog(ctx context.Context, l evidencelog.Log, end int64, refs map[string]objectRef) (int64, error) {
	var at int64
	for _, f := range l.Files(end) {
		var b []byte
		var err error
		if ref := refs[f.Name]; ref.Size != f.Size {
			err = r.store.corrupt(rootKey(r.root.Number), errors.New("it does not list "+evidencePrefix+f.Name))
		} else {
			b, err = r.store.smallFile(ctx, ref)
		}
		if err != nil {
			return at, r.tolerate(fmt.Errorf("tamper evidence: %w", err))
		}
		if err := l.Extend(at, b); err != nil {
			return at, err
		}
		at += f.Size
	}
	return at, nil
}

// dropOutdated forgets the tail's files that are older than the root's evidence. A root that adds no records
// leaves earlier pieces in effect, whose files would disable the evidence or lack signed strings.
func (r *restore) dropOutdated(inRoot map[string][]byte) {
	if len(r.root.Evidence) == 0 {
		return
	}
	if m, err := metafile.DecodeStream(metafile.StreamFile, r.newer[metafile.StreamFile]); err == nil && !m.Evidence &&
		inRoot[metafile.StreamFile] != nil {
		delete(r.newer, metafile.StreamFile)
	}
	own, other := inRoot[metafile.DictionaryFile], r.newer[metafile.DictionaryFile]
	if metafile.DictionaryCovers(own, other) && !metafile.DictionaryCovers(other, own) {
		delete(r.newer, metafile.DictionaryFile)
	}
}
