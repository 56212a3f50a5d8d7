package report

import (
	"context"
	"fmt"
	"os"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	seqs "example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A liveStream reads the new records of one stream or set for a view, and notices when the stream is no longer the one
// that the ordinary query has read.
type liveStream struct {
	schema     *schema.Schema
	revision   uint64      // of the meanings
	state      os.FileInfo // of the checkpoints; may be nil
	form       roles.Form
	dictionary *dictionary.Dictionary
	wordFields []string      // whose strings are part of the rules
	isOdd      *query.Filter // holds for a value that the query may refuse, or that casts doubt on other rows

	coded      []codedField
	partitions []livePartition
	records    [][]byte // the last that were read, by partition
}

type livePartition struct {
	next stream.Position // zero until a query has read the partition
	gone seqs.Ranges     // the records that the view knows to be dropped
}

// A codedField has strings, or may get them, because no new record has had a value in it yet.
type codedField struct {
	schema.Member
	highest uint64 // of the codes that the dictionary has
	isUsed  bool   // a new record has had a higher value
}

func newLiveStream(ctx context.Context, source Source, v *View) (*liveStream, error) {
	d, err := source.Dictionary(ctx)
	if err != nil {
		return nil, err
	}
	if keyed, knowsKey := source.(KeyedSource); knowsKey && !v.Partitioned && keyed.PartitionKey() != "" {
		return nil, query.ErrNotLive // the other partitions may have its busts
	}
	first := v.Snapshots[0]
	g := fills.Open(v.Snapshots, roles.Resolve(first.Versions(), first.Schema(), d, nil), fills.Request{})
	s := &liveStream{schema: first.Schema(), revision: revisionOf(first), state: stateFileOf(source), form: g.Form,
		dictionary: d, wordFields: []string{importing.MemoryField},
		partitions: make([]livePartition, len(v.Snapshots)), records: make([][]byte, len(v.Snapshots))}
	for _, m := range s.schema.Members() {
		if !m.Kind.IsID() && m.Scale == 0 {
			s.coded = append(s.coded, codedField{Member: m})
		}
	}
	s.isOdd, err = g.Filter(s.bindWords(g))
	return s, err
}

// bindWords lists the fields whose strings have a meaning for the query, such as the side. It returns a condition for
// the records that the view cannot follow, such as those with an unknown side.
func (s *liveStream) bindWords(g *fills.Stream) query.Pred {
	var odd []query.Pred
	for _, role := range []string{roles.Side, roles.Kind, roles.TimeInForce} {
		if !g.Has(role) {
			continue
		}
		s.wordFields = append(s.wordFields, g.Field(role))
		if codes := g.Codes(role); g.Form != roles.Executions || !codes.IsStandard { // FIX has further sides
			odd = append(odd, fills.LacksWord(codes))
		}
	}
	if types := g.OrderTypes(); types.Field.Name != "" && g.Form == roles.Requests {
		s.wordFields, odd = append(s.wordFields, types.Field.Name), append(odd, fills.LacksWord(types))
	}
	if g.Form == roles.Executions { // an import stores its doubts as flags, and among the names of the sessions
		s.wordFields, odd = append(s.wordFields, "session"), append(odd, g.HasMark(fixrecord.Doubted))
	}
	flagged := fmt.Sprintf("flags & %d != 0", shapes.FlagBust|shapes.FlagCorrect)
	isFlagged, err := query.ParseWhere(s.schema, flagged) // without such flags, it fails
	if err == nil && !g.Amends(query.AmendmentsBySchema) {
		odd = append(odd, isFlagged)
	}
	return query.Or(odd...)
}

func revisionOf(snap *stream.Snapshot) uint64 {
	return roles.Resolver{History: snap.Versions()}.Revision()
}

// comparesTotals reports whether a fill depends on the other records of its order.
func (s *liveStream) comparesTotals() bool {
	return s.form == roles.Reports || s.form == roles.Executions
}

// hasSameRules reports whether a view continues the records so far, and gives them the same meaning.
func (s *liveStream) hasSameRules(v *View) bool {
	if len(v.Snapshots) != len(s.partitions) {
		return false
	}
	for i, snap := range v.Snapshots {
		isSameSchema := snap.Schema() == s.schema || snap.Schema().Equal(s.schema)
		if !isSameSchema || revisionOf(snap) != s.revision {
			return false
		}
		if next := s.partitions[i].next; next != (stream.Position{}) && (next.Seq > snap.End() || snap.Check(next) != nil) {
			return false
		}
	}
	return true
}

// begin sets the position of each partition to the end of a view, whose records a query has read.
func (s *liveStream) begin(v *View) {
	for i, snap := range v.Snapshots {
		s.partitions[i] = livePartition{next: snap.Position(snap.End()), gone: goneFrom(snap)}
	}
}

// ends returns the first record of each partition that the view has not taken.
func (s *liveStream) ends() []stream.Seq {
	ends := make([]stream.Seq, len(s.partitions))
	for i, p := range s.partitions {
		ends[i] = p.next.Seq
	}
	return ends
}

// isAhead reports whether the stream has taken records that a view lacks.
func (s *liveStream) isAhead(v *View) bool {
	for i, snap := range v.Snapshots[:min(len(v.Snapshots), len(s.partitions))] {
		if s.partitions[i].next.Seq > snap.End() {
			return true
		}
	}
	return false
}

// isFarBehind reports whether the ordinary query would take less time than the new records of a view.
func (s *liveStream) isFarBehind(v *View) bool {
	var backlog, stored stream.Seq
	for i, snap := range v.Snapshots {
		backlog += snap.End() - s.partitions[i].next.Seq
	}
	if backlog <= backlogLeast {
		return false
	}
	for _, snap := range v.Snapshots {
		stored += snap.End() - snap.Oldest()
	}
	return backlog > stored/backlogShare
}

func goneFrom(snap *stream.Snapshot) (gone seqs.Ranges) {
	for _, gap := range snap.Dropped() {
		gone = append(gone, seqs.Range{From: uint64(gap.From), To: uint64(gap.To)})
	}
	return seqs.Union(gone)
}

// hasSameBase reports whether no record was dropped, and no checkpoint has changed.
func (s *liveStream) hasSameBase(source Source, v *View) bool {
	for i, snap := range v.Snapshots {
		for _, gap := range snap.Dropped() {
			if !s.partitions[i].gone.Covers(uint64(gap.From), uint64(gap.To)) {
				return false
			}
		}
	}
	state := stateFileOf(source)
	if state == nil || s.state == nil {
		return state == s.state
	}
	return os.SameFile(state, s.state) && stampOf(state) == stampOf(s.state)
}

// stateFileOf returns nil for a stream without checkpoints.
func stateFileOf(source Source) os.FileInfo {
	if s, ok := source.(interface{ StateFile() os.FileInfo }); ok {
		return s.StateFile()
	}
	return nil
}

// stampOf returns a number that changes with a file, which may be nil.
func stampOf(file os.FileInfo) uint64 {
	if file == nil {
		return 0
	}
	return uint64(file.ModTime().UnixNano() + file.Size())
}

// hasSameWords reports whether a newer dictionary only adds strings that neither a rule nor a printed row depends on.
func (s *liveStream) hasSameWords(d *dictionary.Dictionary) bool {
	old := s.dictionary
	for _, m := range s.schema.Members() {
		if d.Has(m.Name) != old.Has(m.Name) || d.Len(m.Name) < old.Len(m.Name) {
			return false
		}
		_, hasZero := d.Number(m.Name, "0")
		if _, hadZero := old.Number(m.Name, "0"); hasZero != hadZero { // no string is then printed otherwise
			return false
		}
	}
	for code := range uint64(old.Len(dictionary.SymbolField)) { // an entry has the decimals of its symbol's cells
		if d.Entry(dictionary.SymbolField, code+1) != old.Entry(dictionary.SymbolField, code+1) {
			return false
		}
	}
	return !slices.ContainsFunc(s.wordFields, func(field string) bool { return d.Len(field) != old.Len(field) })
}

// noteCodes reports whether the records that were read last may have a code that the dictionary lacks.
func (s *liveStream) noteCodes() (hasNew bool) {
	for _, records := range s.records {
		for record := range slices.Chunk(records, s.schema.Width()) {
			for i := range s.coded {
				f := &s.coded[i]
				if uint64(f.Kind.Int(f.Bytes(record))) > f.highest {
					f.isUsed, hasNew = true, true
				}
			}
		}
	}
	return hasNew
}

// useDictionary takes the dictionary of all records so far. A field with values and without strings holds numbers.
func (s *liveStream) useDictionary(d *dictionary.Dictionary) {
	s.dictionary = d
	s.coded = slices.DeleteFunc(s.coded, func(f codedField) bool { return f.isUsed && !d.Has(f.Name) })
	for i := range s.coded {
		s.coded[i].highest = uint64(d.Len(s.coded[i].Name))
	}
}

// read puts some of the next records of each partition into s.records, in row form. It reports whether there are any.
func (s *liveStream) read(v *View) (hasRecords bool, _ error) {
	for i, snap := range v.Snapshots {
		p := &s.partitions[i]
		end := min(snap.End(), p.next.Seq+recordsAtOnce)
		s.records[i] = s.records[i][:0]
		if end == p.next.Seq {
			continue
		}
		for batch, err := range snap.Range(p.next.Seq, end) {
			if err == nil {
				s.records[i], err = batch.Rows(s.records[i])
			}
			if err != nil {
				return false, err
			}
		}
		for record := range slices.Chunk(s.records[i], s.schema.Width()) {
			if s.isOdd.Match(record) {
				return false, query.ErrNotLive
			}
		}
		p.next, hasRecords = snap.Position(end), true
	}
	return hasRecords, nil
}
