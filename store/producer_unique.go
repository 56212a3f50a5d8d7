package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Errors of ProducerOptions.Unique. None of the batch is stored, the batch has no number, and the producer continues.
var (
	// ErrDuplicate means that a batch repeats a key. The returned error is a *DuplicateError that wraps ErrDuplicate.
	ErrDuplicate = unique.ErrDuplicate
	// ErrKeysGone means that a batch cannot be checked for duplicates, because earlier keys inside the Window were
	// lost, for example in a repair. See ProducerOptions.AllowGaps.
	ErrKeysGone = unique.ErrGone
)

// A DuplicateError identifies the first record of a batch that repeats a key. Its Records method lists all of them.
type DuplicateError struct {
	Record int    // the record's index in the batch
	ID     string // the key: a Char field's bytes without padding, a UUID as text, or a number's digits
	Scope  string // the value of the first field, as text, if Unique names two fields; otherwise ""

	fields string
	later  *[]int // indexes of the other duplicates; a pointer keeps the struct comparable
}

// Records returns, in ascending order, the indexes of all records of the batch that are known to repeat a key. If a key
// repeats only within the batch, its first record is not listed. To retry, append the batch without the listed records.
//
// The retry can be refused too, because the list may be incomplete. Another writer may store a key meanwhile. The keys
// of dropped records are checked only if no other duplicate is found. A server also shortens the list.
func (e *DuplicateError) Records() []int {
	records := []int{e.Record}
	if e.later != nil {
		records = append(records, *e.later...)
	}
	return records
}

// Error names the record and the key.
func (e *DuplicateError) Error() string {
	scope, id, scoped := strings.Cut(e.fields, ",")
	if scoped {
		return fmt.Sprintf("%v: record %d of the batch has the %s %q and the %s %q",
			ErrDuplicate, e.Record, scope, e.Scope, id, e.ID)
	}
	return fmt.Sprintf("%v: record %d of the batch has the %s %q", ErrDuplicate, e.Record, e.fields, e.ID)
}

// Unwrap returns ErrDuplicate.
func (e *DuplicateError) Unwrap() error { return ErrDuplicate }

// A guardedPipeline is a Pipeline that can make the stream's writer refuse keys that other producers have appended.
type guardedPipeline interface {
	// Guard makes the stream's writer refuse a batch that repeats the key of any record with seq >= known. The producer
	// checks earlier records itself.
	Guard(ctx context.Context, r unique.Rule, known stream.Seq) error
}

// A surveyedLog is a Log on a server that can report whether Unique keys were lost along with dropped records.
type surveyedLog interface {
	SurveyKeys(ctx context.Context, fields []string, after int64) (unique.Survey, error)
}

// uniqueKeys holds a producer's state for the duplicate check of ProducerOptions.Unique. It implements unique.Stored.
type uniqueKeys struct {
	sender *sender
	rule   unique.Rule
	key    unique.Key
	table  *unique.Table

	parts     []*Stream // the partitions that may hold the producer's keys; the producer's own is last
	stamps    bool      // ProducerOptions.Window is set, and the stream assigns ts itself
	compacted bool
	tiered    bool // ProducerOptions.Window is set, and the stream has a bucket

	scopes sync.Map // maps a scopeCode to its dictionary string, to save lookups in repeated refusals
}

type scopeCode struct {
	epoch, code uint64
}

// newUniqueKeys returns the state for p's Unique check, or nil if the options ask for no check.
func newUniqueKeys(p *sender) (*uniqueKeys, error) {
	s, o := p.s, p.options
	switch {
	case o.Unique == "" && o.Window == 0 && !o.AllowGaps:
		return nil, nil
	case o.Unique == "" || o.Window < 0:
		return nil, fmt.Errorf("%w: Window and AllowGaps need Unique, and Window cannot be negative", stream.ErrOption)
	}
	tick := time.Second / time.Duration(s.Schema().Unit().PerSecond())
	r := unique.Rule{Window: int64(o.Window / tick), AllowGaps: o.AllowGaps}
	if o.Window%tick != 0 {
		r.Window++
	}
	for field := range strings.SplitSeq(o.Unique, ",") {
		r.Fields = append(r.Fields, strings.TrimSpace(field))
	}
	key, err := unique.NewKey(schema.NewHistory(s.Schema()), s.Schema(), r.Fields)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Name(), err)
	}
	return &uniqueKeys{sender: p, rule: r, key: key, table: unique.NewTable(r.Window)}, nil
}

// open starts the duplicate check, and loads the keys of existing records. The producer checks each batch against those
// keys. The stream's writer checks each batch against the records that are appended after this call.
func (u *uniqueKeys) open(ctx context.Context, pipeline Pipeline) error {
	s := u.sender.s.fresh()
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	if id := u.key.ID().Name; d.Has(id) {
		return fmt.Errorf("%w: %s holds dictionary strings; store a unique key as an ID, and name it last",
			stream.ErrOption, id)
	}
	if err := errors.Join(u.readSettings(ctx), u.findParts(ctx)); err != nil {
		return err
	}
	known, err := s.Locate(ctx, Start{End: true})
	if err != nil {
		return err
	}
	guarded, ok := pipeline.(guardedPipeline)
	if !ok {
		return fmt.Errorf("%w: this location cannot check Unique", errors.ErrUnsupported)
	}
	if err := guarded.Guard(ctx, u.rule, known); err != nil {
		return err
	}
	expired := u.rule.ExpiredBy(u.key.Now())
	for _, part := range u.parts {
		if err := u.load(ctx, part, expired); err != nil {
			return err
		}
	}
	if u.rule.AllowGaps {
		return nil
	}
	gone, err := u.GoneUntil(ctx, expired)                        // after loading, to include records dropped meanwhile
	if err == nil && u.rule.Window == 0 && gone != unique.Never { // without a Window, lost keys never expire
		return fmt.Errorf("%w, and Unique has no Window: set a Window, or AllowGaps", ErrKeysGone)
	}
	u.table.Miss(gone)
	return err
}

// readSettings reads the stream settings that affect the check, and refuses those that would remove its keys.
func (u *uniqueKeys) readSettings(ctx context.Context) error {
	described, err := u.sender.s.log().Describe(ctx)
	if err != nil {
		return err
	}
	c, hasWindow := described.Config, u.rule.Window != 0
	u.stamps, u.tiered = hasWindow && c.AppendTime, hasWindow && c.Tier != ""
	keepsEachKey := c.Compaction.Tombstone == "" && u.includesAll(c.Compaction.Key, u.rule.Fields)
	u.compacted = !c.Compaction.IsZero()
	if u.compacted && !keepsEachKey {
		return u.refuse("cannot know the keys of records that compaction removes; use a stream without compaction")
	}
	if !hasWindow && !c.deletion().IsZero() {
		return u.refuse("needs a Window, because retention deletes the stream's records; set one")
	}
	return nil
}

// includesAll reports whether a list such as "account,order_id" has all the fields, under any of their names.
func (u *uniqueKeys) includesAll(list string, fields []string) bool {
	h := u.sender.s.Versions()
	listed := strings.Split(unique.Original(h, strings.Split(list, ",")), ",")
	return !slices.ContainsFunc(fields, func(field string) bool { return !slices.Contains(listed, h.Original(field)) })
}

// refuse returns the error of a producer that could store a key twice, unless the caller has accepted that.
func (u *uniqueKeys) refuse(why string) error {
	if u.rule.AllowGaps {
		return nil
	}
	return fmt.Errorf("%w: Unique %s, or accept repeats with AllowGaps", stream.ErrOption, why)
}

// findParts sets u.parts to the producer's partition and the partitions that held its keys before the set grew.
func (u *uniqueKeys) findParts(ctx context.Context) error {
	s := u.sender.s.fresh() // each search must see every acknowledged record
	u.parts = []*Stream{s}
	if s.member == whole {
		return nil
	}
	if err := s.driver.Refresh(ctx); err != nil {
		return err
	}
	layout := s.restrict(whole).Layout()
	if !slices.Contains(u.rule.Fields, layout.Key) {
		return u.refuse("lacks the field by which the set is partitioned, so two partitions could store one key; add it")
	}
	for i := range unique.EarlierPartitions(layout.Before, s.member) {
		u.parts = slices.Insert(u.parts, i, s.restrict(i))
	}
	return nil
}

// load reads the keys of the newest records of s into u.table, going back one Window or until the table is full. It
// skips records in the bucket whose ts is at or before the given expiry time.
func (u *uniqueKeys) load(ctx context.Context, s *Stream, expired int64) error {
	from, err := u.afterBucket(ctx, s, expired)
	if err != nil {
		return err
	}
	var since *int64
	last := ScanRequest{From: from, Reverse: true, Limit: 1, OnNote: noNotes}
	_, err = unique.Each(s.Scan(ctx, last), func(record []byte) error {
		since = new(u.rule.ExpiredBy(schema.Time(record)) + 1)
		return nil
	})
	if err != nil || since == nil {
		return err
	}
	if u.rule.Window == 0 {
		u.table.Skip(math.MaxInt64)
		return nil
	}
	room := uint64(unique.GenerationKeys / len(u.parts))
	window := ScanRequest{From: from, Since: since, Reverse: true, Limit: room, OnNote: noNotes}
	unread := ScanRequest{From: from, To: new(stream.Seq), Since: new(*since), Limit: 1, OnNote: noNotes}
	_, err = unique.Each(s.Scan(ctx, window), func(rows []byte) error {
		for record := range slices.Chunk(rows, s.Schema().Width()) {
			room--
			*unread.To, *unread.Since = stream.Seq(schema.Seq(record)), max(*unread.Since, schema.Time(record)+1)
		}
		return u.table.Add(u.key, rows)
	})
	u.table.Skip(*since - 1)
	if err != nil || room > 0 {
		return err
	}
	// The table is full, so some records inside the Window were not loaded. Tell the table how recent they may be.
	// Until they have left the Window, any key that is not in the table is then looked up in the stream.
	later, err := unique.Any(s.Scan(ctx, unread))
	if u.table.Skip(*unread.Since - 1); later {
		u.table.Skip(math.MaxInt64)
	}
	return err
}

// afterBucket returns where a search for keys newer than the given ts can start, so as to avoid downloading old records
// from the bucket. It returns nil if the search must start at the beginning of the stream.
func (u *uniqueKeys) afterBucket(ctx context.Context, s *Stream, after int64) (*stream.Seq, error) {
	if !u.tiered {
		return nil, nil
	}
	survey, err := s.surveyKeys(ctx, u.rule.Fields, after)
	if err != nil || survey.From == 0 {
		return nil, err
	}
	u.table.Bypass(survey.Before)
	return &survey.From, nil
}

// admit checks a batch for duplicate keys before it is sent. If the batch passes, admit adds its keys to u.table.
func (u *uniqueKeys) admit(ctx context.Context, rows []byte) error {
	if u.stamps {
		u.key.Stamp(rows)
	}
	return u.table.Admit(ctx, u, u.rule, u.key, rows)
}

// withdraw removes from u.table the keys of batches that passed the check, but were not stored.
func (u *uniqueKeys) withdraw(batches ...[]byte) {
	for _, rows := range batches {
		u.table.Withdraw(u.key, rows)
	}
}

// Settle waits for the outcomes of all queued batches. It implements unique.Stored.
func (u *uniqueKeys) Settle(ctx context.Context) error { return u.sender.drain(ctx) }

// Find searches the stream for the given IDs, and sees every acknowledged record. It implements unique.Stored.
func (u *uniqueKeys) Find(ctx context.Context, after int64, ids string,
	visit func(unique.Key, []byte)) (missing uint64, _ error) {
	found := func(rows []byte) error {
		visit(u.key, rows)
		return nil
	}
	if u.compacted {
		missing++
	}
	for _, s := range u.parts {
		from, err := u.afterBucket(ctx, s, after)
		if err != nil {
			return 0, err
		}
		r := ScanRequest{From: from, Since: &after, Where: u.key.ID().Name + " in " + ids, OnNote: noNotes}
		if from == nil && !u.compacted {
			r.From = new(stream.Seq) // with an explicit From, the scan also reports dropped oldest records
		}
		n, err := unique.Each(s.Scan(ctx, r), found)
		if err != nil {
			return 0, err
		}
		missing += n
	}
	return missing, nil
}

// Has reports whether the stream has a record whose ts is in [after, latest]. It implements unique.Stored.
func (u *uniqueKeys) Has(ctx context.Context, after, latest int64) (bool, error) {
	for _, s := range u.parts {
		from, err := u.afterBucket(ctx, s, after)
		if err != nil {
			return false, err
		}
		r := ScanRequest{From: from, Since: &after, Until: new(max(after, latest) + 1), Limit: 1, OnNote: noNotes}
		found, err := unique.Any(s.Scan(ctx, r))
		if found && u.table.Len() >= unique.GenerationKeys {
			u.sender.s.warn("the stream keeps more records inside the window of Unique than a producer remembers, so " +
				"each batch costs a lookup; send larger batches, or let retention drop the records sooner")
		}
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// GoneUntil returns the latest ts of the records whose keys are lost. It implements unique.Stored.
func (u *uniqueKeys) GoneUntil(ctx context.Context, after int64) (int64, error) {
	fields := u.rule.Fields
	if u.rule.Window == 0 { // without a Window, keys saved from dropped records are not used
		fields = nil
	}
	latest := int64(unique.Never)
	for _, s := range u.parts {
		survey, err := s.surveyKeys(ctx, fields, after)
		if err != nil {
			return 0, err
		}
		latest = max(latest, survey.Latest())
	}
	return latest, nil
}

// surveyKeys tells a producer with Unique where to start reading s for the keys newer than the given ts, and whether
// any keys were lost with dropped records. s is a plain stream or one partition. See unique.NewSurvey.
func (s *Stream) surveyKeys(ctx context.Context, fields []string, after int64) (unique.Survey, error) {
	if remote, ok := s.log().(surveyedLog); ok {
		return remote.SurveyKeys(ctx, fields, after)
	}
	v, err := s.Source().View(ctx)
	if err != nil {
		return unique.Survey{}, err
	}
	defer v.Close()
	return unique.NewSurvey(v.Snapshots[0], fields, after)
}

// explain converts a *unique.Refusal of a batch into a *DuplicateError or ErrKeysGone. It leaves other errors as is.
func (u *uniqueKeys) explain(ctx context.Context, err error, rows []byte) error {
	r, refused := errors.AsType[*unique.Refusal](err)
	if !refused {
		return err
	}
	if errors.Is(r, ErrKeysGone) {
		return fmt.Errorf("%w, so record %d of the batch cannot be checked: restore them, set a shorter Window or "+
			"AllowGaps; in a cluster, another leader may have their keys", ErrKeysGone, r.Record)
	}
	record := rows[r.Record*u.key.Schema.Width():]
	e := &DuplicateError{Record: r.Record, ID: u.text(u.key.ID(), record), fields: strings.Join(u.rule.Fields, ",")}
	if len(r.Later) > 0 {
		e.later = &r.Later
	}
	if len(u.key.Fields) == 1 {
		return e
	}
	scope := u.key.Fields[0]
	e.Scope = u.text(scope, record)
	if scope.Kind.IsID() {
		return e
	}
	epoch, _ := codeguard.SourceOf(u.sender.s.Source()).CodesEpoch()
	key := scopeCode{epoch, uint64(u.key.Schema.Int(record, scope.Index))}
	if text, known := u.scopes.Load(key); known {
		e.Scope = text.(string)
		return e
	}
	d, err := u.sender.s.DictionaryOnDemand(ctx)
	if err == nil && d.Has(scope.Name) {
		e.Scope, _ = d.Text(scope.Name, key.code)
		err = d.Err()
	}
	if err != nil {
		return fmt.Errorf("%w (its %s may be a code: %v)", e, scope.Name, err)
	}
	if e.Scope != "" {
		u.scopes.Store(key, e.Scope)
	}
	return e
}

func (u *uniqueKeys) text(field schema.Member, record []byte) string {
	switch {
	case field.Kind == schema.UUID:
		return string(field.AppendID(nil, field.Bytes(record)))
	case field.Kind.IsID():
		return string(bytes.TrimRight(field.Bytes(record), "\x00"))
	}
	return string(field.AppendValue(nil, u.key.Schema.Int(record, field.Index)))
}
