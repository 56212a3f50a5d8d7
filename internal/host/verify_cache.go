package host

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"path"
	"slices"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/report"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// Tamper evidence does not cover a stream's cache, and a checksum only shows damage. So verify runs each kept query with
// the cache and without it, on the same records.

// verifyCache adds what is wrong with the cache of a sound stream to its report.
func (carrier Carrier) verifyCache(ctx context.Context, dir string, r *verify.Report) error {
	if !exists(dir, metafile.Cache) {
		return nil
	}
	wrong, unused, err := carrier.compareCache(ctx, dir)
	if len(wrong) > 0 { // a drop between two runs may have changed a note
		wrong, unused, err = carrier.compareCache(ctx, dir)
	}
	if err != nil && ctx.Err() == nil {
		r.Notes = append(r.Notes, verify.Note{File: metafile.Cache,
			Detail: fmt.Sprintf("was not compared with the records: %v", err)})
	}
	for _, name := range slices.Compact(wrong) { // a query may be kept with several methods
		r.OK = false
		r.Problems = append(r.Problems, verify.Problem{File: metafile.Cache, Kind: verify.KindMetadata, Offset: -1,
			Detail: "gives other " + name + " than the records do; delete this folder, which only saves time"})
	}
	for _, name := range unused {
		r.Notes = append(r.Notes, verify.Note{File: path.Join(metafile.Cache, name),
			Detail: "serves no kept query, so it was not compared with the records; you may delete it"})
	}
	return ctx.Err()
}

// compareCache returns the queries whose rows the cache changes, and the files that no query has looked for.
func (carrier Carrier) compareCache(ctx context.Context, dir string) (wrong, unused []string, _ error) {
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return nil, nil, err
	}
	c, err := carrier.begin(ctx, info)
	if err != nil {
		return nil, nil, err
	}
	defer c.dirs.Close()
	open := func(ctx context.Context, path string) (report.Source, error) {
		s, err := c.open(ctx, path)
		return &pinnedSource{Source: s}, err
	}
	whole := &memo.Use{Memo: new(memo.Memo)}
	queries, err := report.Internal(access.Key{}).Kept().Queries(memo.With(ctx, whole), &pinnedSource{Source: c.own}, open)
	if err != nil {
		return nil, nil, err
	}
	onlyMarks := &memo.Use{Memo: new(memo.Memo), SkipsPrivate: true} // stored positions would hide a wrong mark
	for _, q := range queries {
		right, errRight := digestOf(memo.With(ctx, &memo.Use{IsOff: true}), q)
		for _, use := range []*memo.Use{onlyMarks, whole} {
			use.IsEager = memo.From(ctx).IsEager
			got, errGot := digestOf(memo.With(ctx, use), q)
			if errRight != nil && errGot == nil {
				return wrong, nil, errRight
			}
			if got != right && errGot == nil {
				wrong = append(wrong, q.Name)
				break
			}
		}
	}
	return wrong, whole.Unwanted(dir), nil
}

// digestOf returns a hash of the rows of a query.
func digestOf(ctx context.Context, q report.KeptQuery) (string, error) {
	w := rowHasher{sha256.New()}
	if err := q.Write(ctx, w); err != nil && !errors.Is(err, report.ErrUndecided) {
		return "", err
	}
	return string(w.sum.Sum(nil)), nil
}

// A rowHasher is a report.Writer.
type rowHasher struct{ sum hash.Hash }

func (rowHasher) Begin([]report.Column) error { return nil }
func (rowHasher) Event(report.Event) error    { return nil }

func (w rowHasher) Write(row *report.Row) error {
	_, err := w.sum.Write(row.Buf)
	return err
}

// A pinnedSource shows only the records that its first view has had.
type pinnedSource struct {
	Source
	ends []stream.Seq
}

// View implements report.Source.
func (s *pinnedSource) View(ctx context.Context) (*report.View, error) {
	now, err := s.Source.View(ctx)
	if err != nil {
		return nil, err
	}
	pinned := &report.View{ID: now.ID, Partitioned: now.Partitioned, OnClose: now.Close}
	for i, snap := range now.Snapshots {
		if i == len(s.ends) {
			s.ends = append(s.ends, snap.End())
		}
		pinned.Snapshots = append(pinned.Snapshots, stream.Internal(access.Key{}).Snapshots().Prefix(snap, s.ends[i]))
	}
	return pinned, nil
}
