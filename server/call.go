package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A call runs one protocol.Call on the principal's store, which checks roles and limits.
type call struct {
	wirecall.Request
	*response
	size int // of the request's JSON
}

// call returns the last frame of the response. release frees the memory of m.
func (c *conn) call(ctx context.Context, id uint64, r *reading, m *protocol.Call, release func()) (protocol.Message, error) {
	x := call{response: &response{conn: c, ctx: ctx, request: id, flow: r, pages: c.pages}, size: len(m.JSON)}
	if !utf8.Valid(m.JSON) { // decoding would merge different strings into one
		return nil, fmt.Errorf("%w: the request is not valid UTF-8", stream.ErrOption)
	}
	decoder := json.NewDecoder(bytes.NewReader(m.JSON))
	decoder.DisallowUnknownFields() // a newer client's option must not be ignored
	if err := decoder.Decode(&x.Request); err != nil {
		err = fmt.Errorf("%w: the request is malformed or needs a newer server: %w", stream.ErrOption, err)
		if json.Unmarshal(m.JSON, new(wirecall.Request)) != nil {
			return nil, err
		}
		return x.finish(nil, disk.Sentinel(err.Error(), errors.Join(err, report.ErrUnknownOption)))
	}
	if x.Arrow != nil && x.Op != wirecall.OpScan {
		return nil, fmt.Errorf("%w: arrow applies only to scan, not to %.40q", stream.ErrOption, x.Op)
	}
	if x.Op == wirecall.OpAppend.Name {
		x.Rows = m.Rows
	} else {
		release()
	}
	if x.Op == wirecall.OpScan || x.Op == wirecall.OpQuery || x.Op == wirecall.OpVerify.Name ||
		x.Evidence != nil && x.Evidence.Do == evidencecall.Verify {
		c.cancelOnDrain(r)
		var stop func()
		x.ctx, stop = c.who.While(ctx, RoleRead, x.Name)
		defer stop()
	}
	value, err := x.onStore(x.ctx)
	if x.Op == wirecall.OpScan || x.Op == wirecall.OpQuery || x.Op == wirecall.OpOpen.Name || x.readsDictionary() {
		err = c.server.registry.mode.readFailure(err)
	}
	return x.finish(value, err)
}

// clientStore is Store for the requests of clients, who get messages that name flags.
func (r *Registry) clientStore(who *Principal) *store.Store {
	return r.Store(who).KeepFlags()
}

func (x *call) onStore(ctx context.Context) (any, error) {
	registry, who := x.conn.server.registry, x.conn.who
	switch x.Op {
	case wirecall.OpList:
		return registry.Store(who).List(ctx)
	case wirecall.OpCreate:
		return nil, registry.clientStore(who).Create(ctx, x.Name, x.Config)
	case wirecall.OpSchema:
		return parseSchema(x.Schema)
	case wirecall.OpRemove:
		return nil, registry.Store(who).Remove(ctx, x.Name)
	}
	o := store.OpenOptions{Write: x.Write, MaxStaleness: cmp.Or(x.MaxStaleness, new(store.AnyStaleness))}
	s, err := x.open(ctx, o)
	if x.readsDictionary() && errors.Is(err, wire.ErrStale) { // an election must not end a tail
		s, err = x.open(ctx, store.OpenOptions{MaxStaleness: new(store.AnyStaleness)})
	}
	if err != nil {
		return nil, err
	}
	if x.readsDictionary() || x.Op == wirecall.OpIntern.Name {
		x.conn.shareCodes(x.Name)
		x.conn.noteTold(x.Name, s.Versions(), x.Field)
	}
	if err := x.conn.checkCodes(x.Name); err != nil {
		return nil, err
	}
	if err := x.settle(ctx, s); err != nil {
		return nil, err
	}
	return x.onStream(ctx, s)
}

func (x *call) onStream(ctx context.Context, s *store.Stream) (any, error) {
	if x.Op == wirecall.OpScan || x.Op == wirecall.OpQuery {
		release, err := x.holdMemory(s.Schema())
		if err != nil {
			return nil, err
		}
		defer release()
	}
	switch x.Op {
	case wirecall.OpScan:
		return nil, x.onScan(ctx, s)
	case wirecall.OpQuery:
		return nil, x.query(s, x.Query)
	case wirecall.OpDictionary:
		return x.dictionary(ctx, s)
	case wirecall.OpEntry:
		return x.entry(ctx, s)
	}
	handler, known := wirecall.Handlers[x.Op]
	altersAll := x.Op == wirecall.OpAlter.Name && roles.SharedSetting(x.Change.Schema, x.Change.Meanings) != ""
	onSets := handler.Traits&wirecall.OnSets != 0 || altersAll
	switch {
	case s.Partitions() > 0 && !onSets:
		return nil, fmt.Errorf("%w: %.40q is not an operation on a whole set", stream.ErrOption, x.Op)
	case x.Op == wirecall.OpEvidence:
		return x.evidence(ctx, s)
	case !known:
		return nil, fmt.Errorf("%w: %.40q: upgrade the server", errors.ErrUnsupported, x.Op)
	}
	return handler.Serve(ctx, s, wirecall.Call{Request: x.Request, Redact: x.redact, Progress: x.progress()})
}

func (x *call) onScan(ctx context.Context, s *store.Stream) error {
	x.Scan.Checkpoints = true
	x.Scan.OnEvent = x.note
	registry := x.conn.server.registry
	steps := s.Scan(ctx, x.Scan)
	if registry.laneOf(x.conn.who, x.Name, s.Schema(), x.Scan, x.MaxStaleness) == registry.lookups {
		x.pages = x.conn.lookupPages // other scans keep their pages while they wait for a slot
		steps = watchLookup(x.Scan, steps, func() { x.pages = x.conn.pages })
	}
	if x.Arrow == nil {
		return x.scan(s, steps, x.Scan.Follow)
	}
	steps, err := x.arrowSteps(s, steps)
	if err != nil {
		return err
	}
	return x.scan(s, steps, x.Scan.Follow)
}

// parseSchema answers wirecall.OpSchema, so that clients in other languages need no copy of the shapes or of the
// rules for fields. It touches no stream, and therefore needs no role.
func parseSchema(text wirecall.SchemaText) (*schema.Schema, error) {
	s, err := schemaOf(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	return s, nil
}

func schemaOf(text wirecall.SchemaText) (*schema.Schema, error) {
	unit, err := schema.ParseUnit(text.Unit)
	if err != nil {
		return nil, err
	}
	if text.Shape != "" {
		if len(text.Fields) > 0 {
			return nil, errors.New("a shape cannot be combined with fields")
		}
		s, ok := shapes.ByName(text.Shape)
		if !ok {
			return nil, fmt.Errorf("unknown shape %.64q: use one of %s", text.Shape, strings.Join(shapes.Names(), ", "))
		}
		return s.WithUnit(unit)
	}
	if len(text.Fields) > schema.MaxFields { // schema.New would also report each of them
		return nil, fmt.Errorf("%d fields, at most %d", len(text.Fields), schema.MaxFields)
	}
	var fields []schema.Field
	for _, spelling := range text.Fields {
		if !strings.Contains(spelling, ":") {
			return nil, fmt.Errorf("field %.64q has no kind: write NAME:KIND[:SCALE], as in px:i64:2", spelling)
		}
		field, err := schema.ParseField(spelling)
		if err != nil {
			return nil, err
		}
		fields = append(fields, field)
	}
	return schema.New(unit, fields...)
}
