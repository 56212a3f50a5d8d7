package tier

import (
	"context"
	"errors"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/tier/bucket"
)

// Preview returns what Salvage would restore, without fetching a segment. It is for Ledger's own packages, and not
// part of the supported API.
func Preview(ctx context.Context, b bucket.Bucket, id string, o Options) (tierapi.Saved, error) {
	r := &restore{store: newStore(b, id, o), o: o, salvage: true}
	if err := r.readNewest(ctx); err != nil {
		return tierapi.Saved{}, err
	}
	files, err := r.smallFiles(ctx)
	if err != nil {
		return tierapi.Saved{}, err
	}
	var drops metafile.Drops
	if content, ok := files[metafile.DropsFile]; ok {
		if drops, err = metafile.DecodeDrops(metafile.DropsFile, content); err != nil {
			return tierapi.Saved{}, err
		}
	}
	s := tierapi.Saved{Owner: tierapi.Owner{Owner: r.root.Owner, Epoch: r.root.Epoch}, Files: files,
		Held: r.survey.held().Add(r.root.End, r.end), End: r.end, Damaged: r.report.Damaged,
		At: r.survey.objects[rootKey(r.root.Number)].Modified, RecordsRemovals: !r.root.ignoresRemovals}
	s.Root, s.Unadopted = r.root.Number, r.root.Unadopted
	if s.Offline, err = r.offline(ctx); err != nil {
		return tierapi.Saved{}, err
	}
	s.Expired = s.Expired.Add(r.survey.start, r.root.Floor)
	for _, l := range r.root.Evidence { // the newest is last
		s.Evidence = tierapi.EvidenceEnd{Generation: l.Generation, Bytes: l.End}
	}
	for _, hole := range r.holes(drops) {
		s.Held, s.End = s.Held.Add(hole.From, hole.To), max(s.End, hole.To)
	}
	for _, key := range r.survey.keys(tailPrefix) {
		if at := r.survey.objects[key].Modified; at.After(s.At) {
			s.At = at
		}
	}
	return s, nil
}

// offline returns the records whose segments are in an archive storage class, and have no restored copy.
func (r *restore) offline(ctx context.Context) (all journal.Ranges, _ error) {
	var archived []wanted
	for _, e := range r.survey.entries {
		if r.survey.objects[e.key()].Archive != "" {
			archived = append(archived, e.wanted())
		}
	}
	c := &check{survey: r.survey, o: VerifyOptions{Quick: true}}
	err := c.all(ctx, archived)
	for _, p := range c.report.Problems {
		if errors.Is(p, bucket.ErrArchived) {
			all = all.Add(p.From, p.To)
		}
	}
	return all, err
}
