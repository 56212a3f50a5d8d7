package wirecall

import (
	"context"
	"fmt"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// The operations that package server runs itself, because they have no stream or need the connection.
const (
	OpList       = "list"
	OpCreate     = "create"
	OpRemove     = "remove"
	OpSchema     = "schema"
	OpScan       = "scan"
	OpQuery      = "query"
	OpDictionary = "dictionary"
	OpEntry      = "entry"
	OpEvidence   = "evidence"
)

var opSegments = define("segments", Reads,
	func(ctx context.Context, s *store.Stream, _ Call) ([]stream.SegmentInfo, error) {
		return single(s.Segments(ctx))
	})

// Segments implements store.Log.
func (l Log) Segments(ctx context.Context) ([]stream.SegmentInfo, error) {
	return opSegments.Send(ctx, l.To, Request{})
}

var opRetain = define("retain", Changes,
	func(ctx context.Context, s *store.Stream, c Call) ([]retention.Dropped, error) {
		return single(s.Retain(ctx, c.Policy, c.DryRun))
	})

// Retain implements store.Log.
func (l Log) Retain(ctx context.Context, p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	return opRetain.Send(ctx, l.To, Request{Policy: p, DryRun: dryRun})
}

var opCompact = define("compact", Changes,
	func(ctx context.Context, s *store.Stream, _ Call) (stream.CompactReport, error) {
		return single(s.Compact(ctx))
	})

// Compact implements store.Log.
func (l Log) Compact(ctx context.Context) (stream.CompactReport, error) {
	return opCompact.Send(ctx, l.To, Request{})
}

var opGrow = define("grow", Changes|OnSets, func(ctx context.Context, s *store.Stream, c Call) (any, error) {
	return nil, s.Grow(ctx, c.Partitions)
})

// Grow implements store.Driver.
func (d Driver) Grow(ctx context.Context, partitions int) error {
	_, err := opGrow.Send(ctx, d.To, Request{Partitions: partitions})
	return err
}

var opSides = define("sides", OnSets, func(ctx context.Context, s *store.Stream, _ Call) (any, error) {
	return nil, s.DeclareSides(ctx)
})

// DeclareSides implements store.Driver.
func (d Driver) DeclareSides(ctx context.Context) error {
	_, err := opSides.Send(ctx, d.To, Request{})
	return err
}

// Package client has the methods for these operations, because it keeps state for them.
var (
	OpOpen     = define("open", Reads|OnSets, open)
	OpDescribe = define("describe", Reads, describe)
	OpVerify   = define("verify", Reads, verifyFiles)

	OpIntern = define("intern", OnSets, func(ctx context.Context, s *store.Stream, c Call) ([]uint64, error) {
		return s.InternEntries(ctx, c.Field, c.Entries)
	})
	OpImports = define("imports", Reads, func(ctx context.Context, s *store.Stream, _ Call) ([]byte, error) {
		return single(s.Imports(ctx))
	})
	OpAppend = define("append", 0, func(ctx context.Context, s *store.Stream, c Call) (store.Appended, error) {
		o := stream.AppendOptions{Producer: c.Producer, Number: c.Number, NewProducer: c.New, At: c.At}
		return single(s.AppendWith(ctx, c.Rows, o))
	})
	OpSync = define("sync", 0, func(ctx context.Context, s *store.Stream, _ Call) (any, error) {
		return nil, s.Sync(ctx)
	})
	OpProducer = define("producer", 0, func(ctx context.Context, s *store.Stream, c Call) (uint64, error) {
		return s.Producer(ctx, c.Producer)
	})
	OpKeys = define("keys", Reads, func(ctx context.Context, s *store.Stream, c Call) (unique.Survey, error) {
		v, err := s.Source().View(ctx)
		if err != nil {
			return unique.Survey{}, err
		}
		defer v.Close()
		return unique.NewSurvey(v.Snapshots[0], c.Fields, c.After)
	})
	OpSeal = define("seal", Changes, func(ctx context.Context, s *store.Stream, _ Call) (partition.Range, error) {
		return single(s.Seal(ctx))
	})
	// OpAlter also runs on a whole set if it changes the schema or the meanings.
	OpAlter = define("alter", Changes, func(ctx context.Context, s *store.Stream, c Call) (store.Config, error) {
		return s.Alter(ctx, c.Change)
	})
)

// OpKept says what the next drop does to the kept state.
var OpKept = define("kept", Reads|OnSets, func(ctx context.Context, s *store.Stream, c Call) ([]report.Outlook, error) {
	all, isKnown := report.KeptQueries(ctx, s.Source())
	if !isKnown {
		return nil, fmt.Errorf("%w: only an admin of all streams gets the outlook of a whole stream or set", stream.ErrOption)
	}
	for i := range all {
		all[i].Refusal = c.Redact(all[i].Refusal)
	}
	return all, nil
})

var opNewestBatch = define("producer_batch", 0, newestBatch)

// NewestBatch implements store.Log.
func (l Log) NewestBatch(ctx context.Context, id stream.ProducerID) (stream.ProducerInfo, error) {
	return opNewestBatch.Send(ctx, l.To, Request{Producer: id})
}

// Only the Java client asks for the end alone.
var _ = define("producer_end", 0, func(ctx context.Context, s *store.Stream, c Call) (stream.Seq, error) {
	batch, err := newestBatch(ctx, s, c)
	return batch.End, err
})

func newestBatch(ctx context.Context, s *store.Stream, c Call) (stream.ProducerInfo, error) {
	log, err := s.Log(ctx, "a producer")
	if err != nil {
		return stream.ProducerInfo{}, err
	}
	return log.NewestBatch(ctx, c.Producer)
}

func open(ctx context.Context, s *store.Stream, _ Call) (Opened, error) {
	parts, err := s.Parts(ctx)
	o := Opened{Schema: s.Schema(), Layout: s.Layout(), MaxAge: s.MaxAge()}
	if h := s.Versions(); h.Len() > 1 {
		o.History = h
	}
	o.Meanings = s.Versions().Meanings()
	if err == nil {
		o.Durability, err = durabilityOf(ctx, parts[0])
	}
	resolver := roles.Resolve(s.Versions(), s.Schema(), nil, nil)
	o.Resolved = report.Internal(access.Key{}).Meanings(ctx, s.Source(), resolver)
	for _, part := range parts {
		id := part.ID()
		o.IDs, o.BatchMax = append(o.IDs, id[:]...), append(o.BatchMax, part.BatchMax())
	}
	return o, err
}

// durabilityOf needs no role, unlike Describe.
func durabilityOf(ctx context.Context, part *store.Stream) (stream.Durability, error) {
	log, err := part.Log(ctx, "the durability")
	if known, ok := log.(interface{ Durability() stream.Durability }); ok {
		return known.Durability(), err
	}
	return stream.Commit, err
}

func describe(ctx context.Context, s *store.Stream, c Call) (Description, error) {
	d, err := single(s.Describe(ctx))
	files, consumers := NewFailure(d.Stats.FilesErr, c.Redact), NewFailure(d.Stats.ConsumersErr, c.Redact)
	d.Stats.ConsumersErr, d.TierError = nil, c.Redact(d.TierError)
	if d.Stats.Evidence != nil {
		d.Stats.Evidence.Error = c.Redact(d.Stats.Evidence.Error)
	}
	return Description{Description: d, FilesErr: files, ConsumersErr: consumers}, err
}

func verifyFiles(ctx context.Context, s *store.Stream, c Call) (*verify.Report, error) {
	r, err := single(s.Verify(ctx, c.Progress))
	for i := 0; err == nil && i < len(r.Problems); i++ {
		r.Problems[i].Detail = c.Redact(r.Problems[i].Detail)
	}
	return r, err
}

// single returns the result for the only partition.
func single[T any](results []T, err error) (result T, _ error) {
	if len(results) > 0 {
		result = results[0]
	}
	return result, err
}
