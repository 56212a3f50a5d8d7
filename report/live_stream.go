package report

import (
	"context"
	"fmt"
	"os"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A liveStream reads the new records of one stream for a view, and notices when the stream is no longer the one that
// the ordinary query has read.
type liveStream struct {
	schema       *schema.Schema
	revision     uint64 // of the meanings
	oldest       stream.Seq
	gaps         int
	state        os.FileInfo // of the checkpoints; may be nil
	holdsReports bool
	dictionary   *dictionary.Dictionary
	wordFields   []string      // whose strings are part of the rules
	isOdd        *query.Filter // holds for an amendment, and for a value that the query may refuse

	coded []codedField

	next    stream.Position
	records []byte
}

// A codedField has strings, or may get them, because no new record has had a value in it yet.
type codedField struct {
	schema.Member
	highest uint64 // of the codes that the dictionary has
	isUsed  bool   // a new record has had a higher value
}

func newLiveStream(ctx context.Context, source Source, snap *stream.Snapshot) (*liveStream, error) {
	d, err := source.Dictionary(ctx)
	if err != nil {
		return nil, err
	}
	g := fills.Open([]*stream.Snapshot{snap}, roles.Resolve(snap.Versions(), snap.Schema(), d, nil), fills.Request{})
	keyed, knowsKey := source.(KeyedSource)
	if g.Form == roles.Executions || (knowsKey && keyed.PartitionKey() != "") { // other records affect each order
		return nil, query.ErrNotLive
	}
	s := &liveStream{schema: snap.Schema(), revision: revisionOf(snap), oldest: snap.Oldest(),
		gaps: len(snap.Dropped()), state: stateFileOf(source),
		holdsReports: g.Form == roles.Reports, dictionary: d,
		wordFields: []string{importing.MemoryField, g.Field(roles.Status)}}
	for _, m := range s.schema.Members() {
		if !m.Kind.IsID() && m.Scale == 0 {
			s.coded = append(s.coded, codedField{Member: m})
		}
	}
	var odd []query.Pred
	for _, role := range []string{roles.Side, roles.Kind, roles.TimeInForce} {
		if g.Has(role) {
			s.wordFields, odd = append(s.wordFields, g.Field(role)), append(odd, fills.LacksWord(g.Codes(role)))
		}
	}
	if types := g.OrderTypes(); types.Field.Name != "" && g.Form == roles.Requests {
		s.wordFields, odd = append(s.wordFields, types.Field.Name), append(odd, fills.LacksWord(types))
	}
	flagged := fmt.Sprintf("flags & %d != 0", shapes.FlagBust|shapes.FlagCorrect)
	if isAmendment, err := query.ParseWhere(s.schema, flagged); err == nil { // otherwise there are no such flags
		odd = append(odd, isAmendment)
	}
	s.isOdd, err = g.Filter(query.Or(odd...))
	return s, err
}

func revisionOf(snap *stream.Snapshot) uint64 {
	return roles.Resolver{History: snap.Versions()}.Revision()
}

// hasSameRules reports whether a snapshot continues the records so far, and gives them the same meaning.
func (s *liveStream) hasSameRules(snap *stream.Snapshot) bool {
	isSameSchema := snap.Schema() == s.schema || snap.Schema().Equal(s.schema)
	if !isSameSchema || revisionOf(snap) != s.revision {
		return false
	}
	return s.next == stream.Position{} || (s.next.Seq <= snap.End() && snap.Check(s.next) == nil)
}

// fits reports whether the view should continue with a snapshot. After a drop or a change of the checkpoints, the query
// decides what is known.
func (s *liveStream) fits(source Source, snap *stream.Snapshot) bool {
	backlog := snap.End() - min(s.next.Seq, snap.End())
	isFarBehind := backlog > max(backlogLeast, (snap.End()-snap.Oldest())/backlogShare)
	if isFarBehind || snap.Oldest() != s.oldest || len(snap.Dropped()) != s.gaps {
		return false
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

// noteCodes reports whether some new records may have a code that the dictionary lacks.
func (s *liveStream) noteCodes(records []byte) (hasNew bool) {
	for record := range slices.Chunk(records, s.schema.Width()) {
		for i := range s.coded {
			f := &s.coded[i]
			if uint64(f.Kind.Int(f.Bytes(record))) > f.highest {
				f.isUsed, hasNew = true, true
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

// read returns some of the next records, in row form, or none at the end. They are valid until the next call.
func (s *liveStream) read(snap *stream.Snapshot) ([]byte, error) {
	end := min(snap.End(), s.next.Seq+recordsAtOnce)
	if end == s.next.Seq {
		return nil, nil
	}
	s.records = s.records[:0]
	for batch, err := range snap.Range(s.next.Seq, end) {
		if err == nil {
			s.records, err = batch.Rows(s.records)
		}
		if err != nil {
			return nil, err
		}
	}
	for record := range slices.Chunk(s.records, s.schema.Width()) {
		if s.isOdd.Match(record) {
			return nil, query.ErrNotLive
		}
	}
	s.next = snap.Position(end)
	return s.records, nil
}
