package host

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// Package report looks for these methods in a Source, to find and to add checkpoints.

// States returns the state of each partition. A single partition of a set has none, because checkpoints are of sets.
// The caller closes each file, also after an error.
func (s Source) States(context.Context) (files []statefile.File, _ error) {
	if s.isMember() {
		return nil, nil
	}
	for i := range max(1, s.d.Layout().Partitions) {
		f, err := statefile.Open(disk.OS(), s.dirOf(i), s.d.ID(i))
		if err != nil {
			return files, err
		}
		files = append(files, f)
	}
	return files, nil
}

// StateFile describes the file of the first partition's state, which a change replaces. It returns nil without one.
func (s Source) StateFile() os.FileInfo {
	file, _ := os.Stat(filepath.Join(s.dirOf(max(0, s.only)), metafile.StateFile)) // States reports the error
	return file
}

// dirOf returns the directory of a partition. Settings would read a file for that, in each small query of a reader.
func (s Source) dirOf(index int) string {
	if embedded, ok := s.d.Holder.(*held); ok {
		return embedded.members()[index].info.Dir
	}
	return s.d.Settings(index).Dir
}

func (s Source) isMember() bool { return s.only != wholeSet && s.d.Layout().Partitions > 0 }

// KeepingPlace returns the directory of the stream or the set, if the caller may add checkpoints there.
func (s Source) KeepingPlace(ctx context.Context) (string, error) {
	if err := s.d.CheckChange(0, stream.Change{}); err != nil {
		return "", err
	}
	if isPlain := s.d.Layout().Partitions == 0; s.isMember() || (isPlain && s.checkOutsideSet(ctx) != nil) {
		return "", fmt.Errorf("%w: keep is not available for one partition of a set; save the state to a file, and pass "+
			"that as the opening", stream.ErrOption)
	}
	return placeOf(s.d.Settings(0))
}

// HasBucket reports whether the records of a partition end by an expiry.
func (s Source) HasBucket(ctx context.Context, index int) (bool, error) {
	return read(ctx, s.log(index), func(v View) (bool, error) { return v.Info().Tier != "", nil })
}

// Keep adds checkpoints to a partition. Call KeepingPlace first.
func (s Source) Keep(ctx context.Context, index int, added statefile.File) error {
	content, err := added.Encode()
	if err != nil {
		return err
	}
	_, err = maintain(ctx, s.log(index), NeedManage, func(m Maintainer) (any, error) { return nil, m.Keep(content) })
	return err
}
