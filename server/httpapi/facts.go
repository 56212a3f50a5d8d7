package httpapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// facts are what a stream is and holds. Their names are those of ledgerctl stat.
type facts struct {
	Stream        string     `json:"stream"`
	Error         string     `json:"error,omitempty"` // why the rest is missing
	ID            string     `json:"id,omitempty"`
	Records       uint64     `json:"records"`
	Segments      int        `json:"segments"`
	Bytes         int64      `json:"bytes"`
	FirstSeq      stream.Seq `json:"first_seq,string"`
	NextSeq       stream.Seq `json:"next_seq,string"`
	DurableSeq    stream.Seq `json:"durable_seq,string"`
	MinTS         *string    `json:"min_ts"`
	MaxTS         *string    `json:"max_ts"`
	Dropped       uint64     `json:"dropped"`
	Quarantined   int        `json:"quarantined"` // files that recovery or a repair moved aside
	Durability    string     `json:"durability"`
	Consumers     int        `json:"consumers"`
	Lag           uint64     `json:"lag"`
	LagTime       string     `json:"lag_time"`
	TieredRecords uint64     `json:"tiered_records"`
	TieredBytes   int64      `json:"tiered_bytes"`
	Tier          string     `json:"tier,omitempty"`

	Problems int  `json:"problems,omitempty"` // that the latest verification has found
	Verified bool `json:"verified,omitempty"` // the latest verification since the server's start has passed

	DirectoryBytes *int64 `json:"directory_bytes"` // null if unknown

	Index *stream.IndexStatus `json:"index,omitempty"` // of a plain stream or a partition

	// The latest time of the oldest records that were dropped or have expired. The list of streams lacks it.
	DroppedUntil *string `json:"dropped_until,omitempty"`

	// The stream of fills that the kept state of a stream of requests names. The list of streams lacks it.
	KeptFills string `json:"kept_fills,omitempty"`

	// Only for a set, whose counts and sequence numbers are sums.
	Key        string   `json:"key,omitempty"`
	Partitions []*facts `json:"partitions,omitempty"`

	// Only for one stream.
	*settings
	// Only where the server owns the stream.
	Writer *writerFacts `json:"writer,omitempty"`
}

type settings struct {
	Layout     string           `json:"layout"`
	Capacity   int              `json:"capacity"`
	Width      int              `json:"width"`
	SyncEvery  string           `json:"sync_every"`
	Retention  retention.Policy `json:"retention"`
	AppendTime bool             `json:"append_time"`
	CreatedAt  time.Time        `json:"created_at"`
	Schema     *schema.Schema   `json:"schema"`
	Versions   []versionFacts   `json:"schema_versions,omitempty"` // only if there are several

	Compaction stream.Compaction `json:"compaction,omitzero"`
	Roles      map[string]string `json:"roles"` // the field of each role, by its standard name
	Meanings   *roles.Summary    `json:"meanings"`

	// Of trades with two parties, which are taker and maker, or buyer and seller.
	Parties     map[string]string `json:"parties,omitempty"`      // the field with each party's account
	OrderFields map[string]string `json:"order_fields,omitempty"` // the party whose order each field names
}

// rolesOf returns the field of each role. It includes a symbol that is stored as text, by which queries keep prices
// apart too.
func rolesOf(r roles.Resolver) map[string]string {
	all := r.All()
	if fields := r.SymbolFields(); len(fields) == 1 {
		all[roles.Symbol] = fields[0]
	}
	return all
}

func partiesOf(r roles.Resolver) map[string]string {
	p := r.Parties()
	fields := map[string]string{"taker": p.First, "maker": p.Second}
	if p.IsFirstBuyer {
		fields = map[string]string{"buyer": p.First, "seller": p.Second}
	}
	maps.DeleteFunc(fields, func(_, field string) bool { return field == "" })
	return fields
}

func orderFieldsOf(r roles.Resolver) map[string]string {
	parties := map[string]string{}
	for _, field := range r.OrderFields() {
		switch {
		case field == r.Field(roles.BuyerOrder):
			parties[field] = "buyer"
		case field == r.Field(roles.SellerOrder):
			parties[field] = "seller"
		case r.IsOfMaker(field):
			parties[field] = "maker"
		default:
			parties[field] = "taker"
		}
	}
	return parties
}

// writerFacts count what happened since the server opened the stream.
type writerFacts struct {
	Appends    uint64 `json:"appends"`
	Appended   uint64 `json:"appended"`
	Syncs      uint64 `json:"syncs"`
	Waits      uint64 `json:"waits"`
	Seals      uint64 `json:"seals"`
	SealErrors uint64 `json:"seal_errors"`
	Sealing    int    `json:"sealing"`
	Snapshots  int    `json:"snapshots"`
	Poisoned   bool   `json:"poisoned"`

	SyncTimes []syncCount `json:"sync_times,omitempty"` // only for one stream
}

func (h *Handler) newFacts(ctx context.Context, name string, v server.View) (*facts, error) {
	d, err := host.Describe(ctx, v)
	if err != nil {
		return nil, err
	}
	s, i := d.Stats, v.Info()
	f := &facts{
		Stream: name, ID: hex.EncodeToString(i.ID[:]), Records: s.Records, Segments: s.Segments, Bytes: s.Bytes,
		FirstSeq: s.FirstSeq, NextSeq: s.NextSeq, DurableSeq: s.DurableSeq, Dropped: s.Dropped,
		Quarantined: quarantined(i.Dir), Durability: i.Durability.String(),
		TieredRecords: d.TieredRecords, TieredBytes: d.TieredBytes, Tier: d.Config.TierURL(), Error: d.TierError,
		Consumers: len(s.Consumers), Lag: s.Lag(), DirectoryBytes: d.DirectoryBytes, Index: d.Index,
		LagTime:  status.SpanText(s.LagTime(), i.Schema.Unit()),
		Problems: h.verified.problems(i.ID), Verified: h.verified.passed(i.ID),
	}
	if s.Records > 0 {
		f.MinTS, f.MaxTS = timeText(s.MinTime, i.Schema.Unit()), timeText(s.MaxTime, i.Schema.Unit())
	}
	if err := errors.Join(s.FilesErr, s.ConsumersErr); err != nil {
		f.Error = wording.Plain(err)
	}
	if handle, ok := v.(*server.Handle); ok {
		v = handle.View
	}
	if _, ok := v.(*stream.Stream); ok {
		f.Writer = &writerFacts{
			Appends: s.Appends, Appended: s.Appended, Syncs: s.Syncs, Waits: s.Waits, Seals: s.Seals,
			SealErrors: s.SealErrors, Sealing: s.Sealing, Snapshots: s.Snapshots, Poisoned: s.Poisoned,
		}
	}
	return f, nil
}

func timeText(ts int64, u schema.Unit) *string {
	return new(string(units.AppendTime(nil, ts, u)))
}

// quarantined returns how many files of a stream were moved aside.
func quarantined(dir string) int {
	files, err := os.ReadDir(filepath.Join(dir, "quarantine"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return -1 // there is something, and it can't be read
	}
	return len(files)
}

// streams answers with the streams that the caller may read. One that isn't open
// is read as its writer left it, and stays closed.
func (c *call) streams() error {
	names, err := c.h.registry.List(c.who.Principal)
	if err != nil {
		return err
	}
	c.reportStaleness()
	list, sets := []*facts{}, []string{}
	for _, name := range names {
		f, err := c.h.glimpse(c, name)
		if errors.Is(err, stream.ErrNotFound) {
			continue // removed meanwhile
		}
		if err != nil {
			f = &facts{Stream: name, Error: wording.Plain(c.h.withoutRoot(err))}
		}
		if set, index, member := partition.SplitName(name); member && index == 0 {
			sets = append(sets, set)
		}
		list = append(list, f)
	}
	return c.json(struct {
		Streams  []*facts `json:"streams"`
		Sets     []string `json:"sets,omitempty"` // whose partitions are among Streams
		ReadOnly bool     `json:"read_only"`
		Cluster  bool     `json:"cluster"` // whether the server is a node of one
	}{list, sets, c.h.registry.ReadOnly(), c.h.registry.Cluster() != nil})
}

func (h *Handler) glimpse(c *call, name string) (*facts, error) {
	if slices.Contains(h.registry.Open(), name) {
		s, err := h.registry.Acquire(c.r.Context(), name)
		if err != nil {
			return nil, err
		}
		defer s.Release()
		return h.newFacts(c.r.Context(), name, s)
	}
	dir := partition.Path(h.registry.Root(), name)
	ctx, cancel := context.WithCancel(c.r.Context())
	bucket := tier.NewRemote(ctx, dir, tier.Options{})
	defer bucket.Close()
	defer cancel()
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{Remote: bucket})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return h.newFacts(c.r.Context(), name, r)
}

// facts answers with what one stream is and holds.
func (c *call) facts() error {
	var all []*facts
	err := c.eachHandle(func(_ int, h *server.Handle) error {
		f, err := c.h.newFacts(c.r.Context(), h.Name(), h)
		if err != nil {
			return err
		}
		if f.Writer != nil {
			f.Writer.SyncTimes = syncCounts(h.SyncTimes())
		}
		i := h.Settings()
		meanings, err := c.resolveMeanings(i.Versions(), i.Schema)
		if err != nil {
			return err
		}
		f.settings = &settings{
			Layout: i.Layout.String(), Capacity: i.Capacity, Width: i.Schema.Width(),
			SyncEvery: units.FormatDuration(i.SyncEvery),
			Retention: i.Retention, AppendTime: i.AppendTime, CreatedAt: i.CreatedAt.UTC(), Schema: i.Schema,
			Versions:   versionsOf(i.History),
			Compaction: i.Compaction,
			Roles:      rolesOf(meanings),
			Parties:    partiesOf(meanings), OrderFields: orderFieldsOf(meanings),
			Meanings: report.Internal(access.Key{}).Meanings(c.r.Context(), c.stream.Source(), meanings),
		}
		all = append(all, f)
		return nil
	})
	if err != nil {
		return err
	}
	whole := all[0]
	if layout := c.stream.Layout(); layout.Partitions > 0 {
		whole = sumFacts(c.name, layout, all)
		whole.Index = nil
		// The set's directory has files of its own.
		whole.DirectoryBytes = host.DirectoryBytes(partition.Path(c.h.registry.Root(), c.name))
	}
	whole.DroppedUntil = c.droppedUntil()
	if whole.Meanings.Holds.Form == string(roles.Requests) {
		whole.KeptFills = c.keptFills()
	}
	return c.json(whole)
}

// A stateSource has the kept state of each partition.
type stateSource interface {
	States(context.Context) ([]statefile.File, error)
}

// keptFills returns facts.KeptFills, or "" unless that is a stream of this server which the caller may read.
func (c *call) keptFills() string {
	source, ok := c.stream.Source().(stateSource)
	if !ok {
		return ""
	}
	states, err := source.States(c.r.Context())
	for _, f := range states {
		f.Close() // the partners are in its JSON
	}
	if err != nil || len(states) == 0 {
		return "" // the queries that need the state report the error
	}
	for _, checkpoint := range states[0].Checkpoints {
		if len(checkpoint.Streams) < 2 {
			continue
		}
		name := states[0].Partners[checkpoint.Streams[1].ID]
		if name != "" && !strings.Contains(name, "/") && c.who.may(server.RoleRead, name) {
			return name
		}
	}
	return ""
}

// resolveMeanings returns the meanings of a stream under the parameters role and holds.
func (c *call) resolveMeanings(h *schema.History, s *schema.Schema) (roles.Resolver, error) {
	r := roles.Resolve(h, s, nil, nil)
	r.HoldsFlag = c.params.Get("holds")
	if !slices.Contains([]string{"", schema.HoldsFills, schema.HoldsOrders, schema.HoldsTable}, r.HoldsFlag) {
		return r, badRequest("holds: %.40q is not fills, orders or table", r.HoldsFlag)
	}
	list := c.params.Get("role")
	if list == "" {
		return r, nil
	}
	var err error
	if r.Stated, err = roles.Parse(list); err != nil {
		return r, inParam("role", err)
	}
	for _, field := range slices.Sorted(maps.Values(r.Stated)) {
		if _, exists := s.Member(field); field != "" && !exists {
			return r, badRequest("role: the stream has no field %.70q", field)
		}
	}
	return r, nil
}

// droppedUntil returns facts.DroppedUntil. A stream whose records cannot be read still has its other facts.
func (c *call) droppedUntil() *string {
	const bucketTimeout = 3 * time.Second // facts are needed most when the bucket is down
	ctx, cancel := context.WithTimeout(c.r.Context(), bucketTimeout)
	defer cancel()
	source := c.stream.Source()
	v, err := source.View(ctx)
	if err != nil {
		return nil
	}
	defer v.Close()
	latest := int64(math.MinInt64)
	for i, snap := range v.Snapshots {
		snap.ShowExpired(false, func(end stream.Seq) int64 { return keptLatestBelow(ctx, source, i, end) })
		latest = max(latest, snap.RetainedAfter())
	}
	if latest == math.MinInt64 {
		return nil
	}
	return timeText(latest, c.stream.Schema().Unit())
}

// keptLatestBelow returns a time that no record of a partition below end exceeds, or 0 if its kept state has none.
func keptLatestBelow(ctx context.Context, source report.Source, index int, end stream.Seq) int64 {
	own, ok := source.(stateSource)
	if !ok {
		return 0
	}
	states, err := own.States(ctx)
	for _, f := range states {
		f.Close() // the times are in its JSON
	}
	if err != nil || index >= len(states) {
		return 0
	}
	return states[index].LatestBelow(uint64(end))
}

// sumFacts returns the facts of a set. Lag is that of the partition that lags most.
func sumFacts(name string, layout partition.Layout, all []*facts) *facts {
	sum := *all[0]
	sum.Stream, sum.ID, sum.Key, sum.Partitions = name, hex.EncodeToString(layout.ID[:]), layout.Key, all
	sum.Writer = nil
	for _, f := range all[1:] {
		sum.Records, sum.Segments, sum.Bytes = sum.Records+f.Records, sum.Segments+f.Segments, sum.Bytes+f.Bytes
		sum.FirstSeq, sum.NextSeq = sum.FirstSeq+f.FirstSeq, sum.NextSeq+f.NextSeq
		sum.DurableSeq, sum.Dropped = sum.DurableSeq+f.DurableSeq, sum.Dropped+f.Dropped
		sum.TieredRecords, sum.TieredBytes = sum.TieredRecords+f.TieredRecords, sum.TieredBytes+f.TieredBytes
		sum.Problems, sum.Verified = sum.Problems+f.Problems, sum.Verified && f.Verified
		sum.Quarantined, sum.Consumers = sum.Quarantined+f.Quarantined, max(sum.Consumers, f.Consumers)
		if sum.Error = cmp.Or(sum.Error, f.Error); f.Lag > sum.Lag {
			sum.Lag, sum.LagTime = f.Lag, f.LagTime
		}
		if f.MinTS != nil { // times have a fixed width, so their texts sort
			sum.MinTS = new(min(*f.MinTS, *cmp.Or(sum.MinTS, f.MinTS)))
			sum.MaxTS = new(max(*f.MaxTS, *cmp.Or(sum.MaxTS, f.MaxTS)))
		}
	}
	return &sum
}

// segments answers with the stream's segments, and what its standing retention
// would drop now.
func (c *call) segments() error {
	gone, err := c.knownGaps(nil, nil)
	if err != nil {
		return err
	}
	var row status.Row
	head := append(row.SegmentColumns(), listing.Column{Name: "drop", Null: true})
	return c.table(head, gone, func(h *server.Handle, write func(*listing.Row) error) error {
		list, err := host.Segments(h)
		if err != nil {
			return err
		}
		info, drops := h.Settings(), map[uint64]string{}
		plan, _ := host.PlanRetention(h, info.Retention, c.h.o.Now()) // if it fails, so does retention
		for _, d := range plan {
			drops[d.First] = d.Reason
		}
		for _, s := range list {
			row.Reset()
			row.Segment(s, info.Schema.Unit())
			row.Text(drops[uint64(s.First)])
			if err := write(&row.Row); err != nil {
				return err
			}
		}
		return nil
	})
}

// consumers answers with where the stream's consumers are.
func (c *call) consumers() error {
	var row status.Row
	return c.table(row.ConsumerColumns(), nil, func(h *server.Handle, write func(*listing.Row) error) error {
		list, err := h.Consumers()
		if err != nil {
			return err
		}
		for _, k := range list {
			row.Reset()
			row.Consumer(k, c.stream.Schema().Unit())
			if err := write(&row.Row); err != nil {
				return err
			}
		}
		return nil
	})
}
