package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// GrowOptions are choices for GrowWith.
type GrowOptions struct {
	// EnableEvidence enables tamper evidence on a new, empty partition, as evidence.Enable does. It is called
	// if the set has evidence, before the partition is added. Each partition logs the new count at its next
	// checkpoint.
	EnableEvidence func(*stream.Stream) error
}

// enable gives the new partition in dir tamper evidence.
func (o GrowOptions) enable(dir string) error {
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		return err
	}
	if err = o.EnableEvidence(s); err == nil && !s.Info().Evidence {
		err = fmt.Errorf("%w: EnableEvidence did not enable it", stream.ErrOption)
	}
	return errors.Join(err, s.Close())
}

// hasEvidence reports whether any partition is known to have tamper evidence.
func hasEvidence(dir string, partitions int) bool {
	for i := range partitions {
		if info, err := stream.ReadInfo(Dir(dir, i)); err == nil && info.Evidence {
			return true
		}
	}
	return false
}

// settleChange is finishChange, and returns the options with which to open the partitions. A change that
// cannot be signed stays incomplete, and the set takes appends in the version that all partitions have.
func settleChange(dir string, partitions int, o stream.OpenOptions) (stream.OpenOptions, error) {
	failed := finishChange(dir, partitions, o)
	if failed == nil || !hasEvidence(dir, partitions) {
		return o, failed
	}
	common, err := Versions(dir)
	if err != nil {
		return o, err
	}
	if o.Schema == nil {
		o.Schema = common.Newest().Schema
	}
	for n := 1; n <= common.Len(); n++ {
		if v := common.Version(n); v.Schema.Equal(o.Schema) || v.Stored.Equal(o.Schema) {
			return o, nil
		}
	}
	return o, failed
}

// shareDictionary gives each partition of a set with tamper evidence the strings that any other one has. After
// a crash, or an append to one partition, the copies differ. A signer reads only its own partition's.
func (s *Stream) shareDictionary() error {
	signed, sizes := false, make(map[int64]bool)
	for _, p := range s.parts {
		signed = signed || p.Info().Evidence
	}
	if !signed {
		return nil
	}
	for _, p := range s.parts {
		size := int64(-1)
		if file, err := os.Stat(dictionaryPath(p.Info())); err == nil {
			size = file.Size()
		}
		sizes[size] = true
	}
	if len(sizes) == 1 {
		return nil
	}
	var all []byte
	for _, p := range s.parts {
		if own, err := readDictionary(p.Info()); err == nil && own != nil {
			if merged, _, _ := metafile.MergeDictionaries(all, own); merged != nil { // own was checked
				all = merged
			}
		}
	}
	return each(len(s.parts), func(i int) error { return extendDictionary(s.parts[i], all) })
}

func dictionaryPath(info stream.Info) string { return filepath.Join(info.Dir, metafile.DictionaryFile) }

// readDictionary returns a partition's checked dictionary, or nil if there is no file.
func readDictionary(info stream.Info) ([]byte, error) {
	b, err := streamdir.Read(disk.OS(), dictionaryPath(info), metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return b, metafile.CheckSidecar(dictionaryPath(info), b, metafile.FormatID(info.ID))
}

// extendDictionary adds to a partition's dictionary the strings of all that it lacks.
func extendDictionary(p *stream.Stream, all []byte) error {
	own, unusable := readDictionary(p.Info())
	if unusable != nil || all == nil { // Verify reports an unusable file
		return nil
	}
	path := dictionaryPath(p.Info())
	b, _, err := metafile.MergeDictionaries(own, all)
	if b == nil || err != nil {
		return err
	}
	if b, err = metafile.CopyDictionary(path, b, metafile.FormatID(p.Info().ID)); err == nil {
		b, err = metafile.IndexDictionary(path, b)
	}
	if err != nil {
		return err
	}
	return streamdir.Replace(disk.OS(), p.Info().Dir, metafile.DictionaryFile, disk.Content(b))
}
