package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A call runs one wire.Call on the principal's store, which checks roles and limits.
type call struct {
	wirecall.Request
	*response
}

// call returns the last frame of the response. release frees the memory of m.
func (c *conn) call(ctx context.Context, id uint64, r *reading, m *wire.Call, release func()) (wire.Message, error) {
	x := call{response: &response{conn: c, ctx: ctx, request: id, flow: r}}
	if !utf8.Valid(m.JSON) { // decoding would merge different strings into one
		return nil, fmt.Errorf("%w: the request is not valid UTF-8", stream.ErrOption)
	}
	decoder := json.NewDecoder(bytes.NewReader(m.JSON))
	decoder.DisallowUnknownFields() // a newer client's option must not be ignored
	if err := decoder.Decode(&x.Request); err != nil {
		return nil, fmt.Errorf("%w: the request is malformed or needs a newer server: %w", stream.ErrOption, err)
	}
	if x.Op == wirecall.OpAppend {
		x.Rows = m.Rows
	} else {
		release()
	}
	if x.Op == wirecall.OpScan || x.Op == wirecall.OpQuery || x.Op == wirecall.OpVerify ||
		x.Evidence != nil && x.Evidence.Do == evidencecall.Verify {
		c.cancelOnDrain(r)
		var stop func()
		x.ctx, stop = c.who.While(ctx, RoleRead, x.Name)
		defer stop()
	}
	value, err := x.onStore(x.ctx)
	if x.Op == wirecall.OpScan || x.Op == wirecall.OpQuery || x.Op == wirecall.OpOpen || x.readsDictionary() {
		err = c.server.registry.mode.readFailure(err)
	}
	return x.finish(value, err)
}

func (x *call) onStore(ctx context.Context) (any, error) {
	registry, who := x.conn.server.registry, x.conn.who
	switch x.Op {
	case wirecall.OpList:
		return registry.Store(who).List(ctx)
	case wirecall.OpCreate:
		return nil, registry.Store(who).Create(ctx, x.Name, x.Config)
	case wirecall.OpRemove:
		return nil, registry.Store(who).Remove(ctx, x.Name)
	}
	o := store.OpenOptions{Write: x.Write, MaxStaleness: x.MaxStaleness}
	s, err := x.open(ctx, o)
	if x.readsDictionary() && errors.Is(err, wire.ErrStale) { // an election must not end a tail
		s, err = x.open(ctx, store.OpenOptions{})
	}
	if err != nil {
		return nil, err
	}
	return x.onStream(ctx, s)
}

func (x *call) onStream(ctx context.Context, s *store.Stream) (any, error) {
	switch x.Op {
	case wirecall.OpOpen:
		parts, err := s.Parts(ctx)
		o := wirecall.Opened{Schema: s.Schema(), Layout: s.Layout()}
		if h := s.Versions(); h.Len() > 1 {
			o.History = h
		}
		for _, part := range parts {
			id := part.ID()
			o.IDs, o.BatchMax = append(o.IDs, id[:]...), append(o.BatchMax, part.BatchMax())
		}
		return o, err
	case wirecall.OpScan:
		return nil, x.scan(s, x.Scan)
	case wirecall.OpQuery:
		return nil, x.query(s, x.Query)
	case wirecall.OpDictionary:
		return x.conn.tags.respond(ctx, s, x.Tag, x.Brief)
	case wirecall.OpEntry:
		return x.entry(ctx, s)
	case wirecall.OpIntern:
		return s.InternEntries(ctx, x.Field, x.Entries)
	case wirecall.OpGrow:
		return nil, s.Grow(ctx, x.Partitions)
	}
	if s.Partitions() > 0 && (x.Op != wirecall.OpAlter || x.Change.Schema == nil) {
		return nil, fmt.Errorf("%w: %.40q is not an operation on a whole set", stream.ErrOption, x.Op)
	}
	return x.onPart(ctx, s)
}

func (x *call) onPart(ctx context.Context, s *store.Stream) (any, error) {
	switch x.Op {
	case wirecall.OpDescribe:
		d, err := single(s.Describe(ctx))
		files, consumers := x.failure(d.Stats.FilesErr), x.failure(d.Stats.ConsumersErr)
		d.Stats.ConsumersErr, d.TierError = nil, x.redact(d.TierError)
		if d.Stats.Evidence != nil {
			d.Stats.Evidence.Error = x.redact(d.Stats.Evidence.Error)
		}
		return wirecall.Description{Description: d, FilesErr: files, ConsumersErr: consumers}, err
	case wirecall.OpSegments:
		return single(s.Segments(ctx))
	case wirecall.OpImports:
		return single(s.Imports(ctx))
	case wirecall.OpAppend:
		o := stream.AppendOptions{Producer: x.Producer, Number: x.Number, NewProducer: x.New, At: x.At}
		return single(s.AppendWith(ctx, x.Rows, o))
	case wirecall.OpSync:
		return nil, s.Sync(ctx)
	case wirecall.OpProducer:
		return s.Producer(ctx, x.Producer)
	case wirecall.OpSeal:
		return single(s.Seal(ctx))
	case wirecall.OpRetain:
		return single(s.Retain(ctx, x.Policy, x.DryRun))
	case wirecall.OpCompact:
		return single(s.Compact(ctx))
	case wirecall.OpAlter:
		return s.Alter(ctx, x.Change)
	case wirecall.OpEvidence:
		return x.evidence(ctx, s)
	case wirecall.OpVerify:
		r, err := single(s.Verify(ctx, x.progress()))
		for i := 0; err == nil && i < len(r.Problems); i++ {
			r.Problems[i].Detail = x.redact(r.Problems[i].Detail)
		}
		return r, err
	}
	return nil, fmt.Errorf("%w: %.40q: upgrade the server", errors.ErrUnsupported, x.Op)
}

// single returns the result for the only partition.
func single[T any](results []T, err error) (result T, _ error) {
	if len(results) > 0 {
		result = results[0]
	}
	return result, err
}
