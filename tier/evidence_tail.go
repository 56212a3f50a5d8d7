package tier

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/metafile"
)

// An extent is a run of complete frames of an evidence log. A piece of the tail has it as a file, named by
// its place. It continues the root or the piece before.
type extent struct {
	generation int
	offset     int64
	frames     []byte
}

const extentFormat = evidencePrefix + "%04d+%d"

func (x extent) name() string { return fmt.Sprintf(extentFormat, x.generation, x.offset) }

func parseExtent(name string) (x extent, ok bool) {
	_, err := fmt.Sscanf(name, extentFormat, &x.generation, &x.offset)
	return x, err == nil && x.generation > 0 && x.offset >= 0 && x.offset <= evidenceMax && x.name() == name
}

// takeExtents removes the extents from the files of a piece, and returns them.
func takeExtents(files map[string][]byte) (extents []extent) {
	for name, b := range files {
		if x, ok := parseExtent(name); ok {
			x.frames = b
			extents = append(extents, x)
			delete(files, name)
		}
	}
	slices.SortFunc(extents, func(a, b extent) int { return cmp.Compare(a.name(), b.name()) })
	return extents
}

// shippedEvidence is how far the pieces after one root have the evidence.
type shippedEvidence struct {
	root uint64
	ends map[int]int64
}

var errEvidenceWaits = errors.New("the tamper evidence is too large for the tail; the next upload stores it")

// addExtents adds to the files of a piece the frames that the bucket lacks, and returns how far it then has them.
func (t *Tier) addExtents(root *manifest, f *smallFiles, files map[string][]byte) (shippedEvidence, error) {
	shipped := shippedEvidence{root.Number, root.evidenceEnds()}
	if t.tail.evidence.root == root.Number {
		shipped = t.tail.evidence
	}
	ends, err := t.evidenceAfter(root, f.evidence, shipped.ends)
	if err != nil {
		return shipped, err
	}
	var size int64
	for generation, end := range ends {
		size += end - shipped.ends[generation]
	}
	// Without the frames, a restored stream would have the feature but no log, or settings that the log lacks.
	if size > tailMax && (len(root.Evidence) == 0 || files[metafile.StreamFile] != nil && f.altered()) {
		return shipped, errEvidenceWaits
	} else if size > tailMax {
		return shipped, nil
	}
	for generation, end := range ends {
		if x := (extent{generation: generation, offset: shipped.ends[generation]}); end > x.offset {
			if files[x.name()], err = readEvidence(t.evidenceLog(generation), x.offset, end-x.offset); err != nil {
				return shipped, err
			}
		}
	}
	return shippedEvidence{root.Number, ends}, nil
}

// compareExtents is ErrForked if the current log lacks frames that a piece has.
func (t *Tier) compareExtents(root *manifest, extents []extent) error {
	if len(extents) == 0 {
		return nil
	}
	sizes, err := t.evidenceSizes()
	if err != nil {
		return err
	}
	for _, x := range extents {
		// A restore omits an extent that follows a gap.
		if x.generation < newestGeneration(sizes) || x.offset > sizes[x.generation] {
			continue
		}
		b, err := readEvidence(t.evidenceLog(x.generation), x.offset, int64(len(x.frames)))
		if err != nil {
			return err
		}
		if !bytes.Equal(b, x.frames) {
			return t.rolledBack(root, x.generation)
		}
	}
	return nil
}
