package host

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// Package report looks for these methods in a Source.

// OtherPartitions returns the rest of the set, or nil if the source is no single partition.
func (s Source) OtherPartitions(ctx context.Context) (*report.View, error) {
	partitions := s.d.Layout().Partitions
	if partitions == 0 {
		return nil, s.checkOutsideSet(ctx)
	}
	if s.only == wholeSet || partitions == 1 {
		return nil, nil
	}
	v, err := Source{d: s.d, only: wholeSet}.View(ctx)
	if err != nil {
		return nil, err
	}
	_ = v.Snapshots[s.only].Close() // fails only the second time
	v.Snapshots = slices.Delete(v.Snapshots, s.only, s.only+1)
	return v, nil
}

// checkOutsideSet fails for a partition that was opened by its directory, and so looks like a plain stream.
func (s Source) checkOutsideSet(ctx context.Context) error {
	dir, _ := with(ctx, s.log(0), NeedRead, Part.Dir) // a stream without a directory is in no set's
	if dir != "" && exists(filepath.Join(dir, ".."), partition.SettingsFile) {
		return errors.New("it was opened by its directory; name it as in NAME@0")
	}
	return nil
}

// A replicatedPart is a Part whose producers a cluster may know instead of its directory.
type replicatedPart interface {
	ReplicatedProducers(ctx context.Context) ([]byte, error)
}

// producerEnds returns where each producer has stopped. In a set and at a server, each imported file is a producer.
func producerEnds(ctx context.Context, p Part) (ends []stream.Seq, _ error) {
	dir, err := p.Dir()
	if err != nil {
		return nil, err
	}
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return nil, err
	}
	var file []byte
	if node, ok := p.(replicatedPart); ok && info.Durability == stream.Replicated {
		file, err = node.ReplicatedProducers(ctx)
	} else {
		files := streamdir.Producers{FS: disk.OS(), Dir: info.Dir, ID: info.ID, Capacity: info.Capacity,
			Numbered: info.Numbered, Width: info.Versions().Newest().Stored.Width()}
		file, err = files.UpTo(math.MaxInt64)
	}
	if err != nil || file == nil {
		return nil, err
	}
	table, err := producer.Decode(file, info.ID)
	if err != nil {
		return nil, err
	}
	for _, end := range table.Ends() {
		ends = append(ends, stream.Seq(end))
	}
	return ends, nil
}

// HasImports reports whether a file was imported into a partition of the source's views.
func (s Source) HasImports(ctx context.Context) bool {
	for index := range max(1, s.d.Layout().Partitions) {
		if content, err := s.log(index).Imports(ctx); err == nil && len(content) > 0 {
			return true
		}
	}
	return false
}

// FileEnds returns the sequence number after each file that was imported into a partition of the source's views.
// Those before known may be forgotten.
func (s Source) FileEnds(ctx context.Context, index int) (ends []stream.Seq, known stream.Seq, _ error) {
	ends, err := with(ctx, s.log(index), NeedRead, func(p Part) ([]stream.Seq, error) { return producerEnds(ctx, p) })
	if err != nil {
		return nil, 0, err
	}
	if len(ends) >= producer.ProducersMax {
		known = slices.Min(ends)
	}
	content, err := s.log(index).Imports(ctx)
	if err != nil || len(content) == 0 {
		return ends, known, err
	}
	var file struct {
		Version int               `json:"version"`
		Stream  string            `json:"stream"`
		Imports []metafile.Import `json:"imports"`
	}
	if err := metafile.DecodeSidecar(metafile.ImportsFile, content, &file); err != nil {
		return nil, 0, err
	}
	for _, imported := range file.Imports {
		if imported.Done == imported.Records {
			ends = append(ends, stream.Seq(imported.Next))
		}
	}
	return ends, known, nil
}
