package source

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/wording"
	textinput "example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// A Reader makes records of a file's rows.
type Reader struct {
	in       *File
	src      io.ReadCloser
	all      io.Reader // src, with hash
	hash     hash.Hash
	table    table   // nil if there is a decoder
	decoder  decoder // nil if there is a table
	cursor   cursor  // the one that there is
	protocol *protocol
	schema   *schema.Schema
	versions Versions
	expect   func(schema.Member) func(rec []byte) // see Config
	logs     *FIXLogs
	blank    []byte // a record with the default of each field
	current  []byte // the record that is being filled
	bindings []binding
	values   []int64 // of the row at hand, one a binding
	filters  []boundFilter
	changes  []boundChange
	setSide  func(rec []byte) error // Config.Close

	takeCoinFee func(rec []byte, cells []string) *RowError // see bindCoinFee; may be nil
	env         env
	steps       *dictionary.Steps // nil where the stream has no prices by symbol
	unfolded    period            // see Accepts

	fileColumns int       // how many columns the table has; those of folders follow
	folders     []Folder  // that are columns
	cells       []string  // of the current row, with the folders
	raw         *rawWatch // nil once the input cannot be the output of --raw-values

	// vet, if not nil, finds what is wrong with a row apart from its texts. wanted says that the filters keep it.
	vet func(cells []string, wanted bool) *RowError

	Rejects     io.Writer // see Config; it may change between rows
	rejected    uint64
	skipped     uint64
	left        leftOut
	wantedAny   bool
	Fingerprint string // what the records are made by
	unused      []string
	unfilled    []string
}

// A Config says how the rows of files become records.
type Config struct {
	Preset   Preset
	Schema   *schema.Schema
	Versions Versions
	// Dictionary gives texts their codes.
	Dictionary *dictionary.Dictionary
	// SideWord is set if nothing has said what the numbers of the stream's side mean. Then a bare number is refused as a
	// side, and the first word makes SideWord true.
	SideWord *atomic.Bool

	Symbol string         // of all rows, where the file doesn't name one in each
	Date   string         // the day of times of day, as in 2012-06-21
	Zone   *time.Location // of times without one; nil for the preset's
	Fold   walltime.Fold  // decides the hour that its clocks show twice

	// Rejects takes the bad rows, as JSON lines. If it is nil, the first one ends the reading.
	Rejects io.Writer
	// Expect may return a function for an ID field. That gets each record as soon as it has the ID, so that a lookup
	// can begin while the rest of the row is parsed. Expect may be nil.
	Expect func(schema.Member) func(rec []byte)
	// Close is needed if Preset.Closes. It sets the side in the record of a row that closes a position.
	Close func(rec []byte) error
	// FIX is needed if Preset.IsFIX.
	FIX *FIXLogs
}

// Open begins to read a file.
func Open(in *File, c Config) (*Reader, error) {
	r := &Reader{in: in, hash: sha256.New(), setSide: c.Close}
	src, err := in.open()
	if err != nil {
		return nil, err
	}
	if in.Once { // which is read as it comes, and no further than it has to be
		r.src, r.all = src, io.TeeReader(src, r.hash)
	} else {
		a := readAhead(src, r.hash)
		r.src, r.all = a, a
	}
	if err := r.begin(c); err != nil {
		r.src.Close()
		return nil, fmt.Errorf("%s: %w", in.Name, err)
	}
	return r, nil
}

func (r *Reader) begin(o Config) (err error) {
	p, d := o.Preset, o.Dictionary
	r.schema, r.versions, r.Rejects, r.expect, r.logs = o.Schema, o.Versions, o.Rejects, o.Expect, o.FIX
	symbol, date := p.fromName(r.in.base)
	symbol, date = cmp.Or(o.Symbol, symbol), cmp.Or(o.Date, date)
	r.in.Naming = Naming{symbol, date, symbol != o.Symbol, date != o.Date}
	zone := o.Zone
	if zone == nil {
		if zone, err = time.LoadLocation(p.Zone); err != nil {
			return err
		}
	}
	r.env = env{numbers: p.Numbers, dict: d, symbol: symbol, round: p.Round, tally: new(atomic.Uint64),
		sideWord: o.SideWord,
		history:  cmp.Or(r.versions.History, schema.NewHistory(r.schema)),
		times:    walltime.Options{Unit: r.schema.Unit(), Zone: zone, Date: date, Fold: o.Fold}}
	r.env.ends = append(r.env.ends, func() error {
		r.env.rounded = r.env.tally.Load()
		return nil
	})
	r.Fingerprint = p.fingerprint(symbol, date, zone.String(), r.versions.first(r.schema))
	p = r.withWholeUUIDs(r.versions.adapt(p))
	r.blank, _ = textinput.DefaultRecord(r.schema, r.versions.History)
	r.steps = dictionary.NewSteps(r.schema, d)
	sheet, err := r.openWorkbook(p)
	if err != nil {
		return err
	}
	if p.protocol != nil {
		if err := r.env.checkStandardCodes(); err != nil {
			return err
		}
		r.decoder, err = p.protocol.open(r, p)
		r.cursor, r.protocol = r.decoder, p.protocol
		return err
	}
	if r.table, p, err = r.newTable(p, sheet); err != nil {
		return err
	}
	r.cursor = r.table
	if c, ok := r.table.(io.Closer); ok {
		r.src = closers{r.src, []func() error{c.Close, r.src.Close}}
	}
	if t, ok := r.table.(*csvTable); ok {
		r.env.doubt = values.Doubts(t.Detected()) && !p.separators
	}
	err = r.bind(p)
	if t, ok := r.table.(*csvTable); ok {
		t.bound(r.bindings, r.filters)
		if t.sheet && err == nil {
			r.vetSheet(t)
			err = r.bindSheetTimes(t)
		}
		r.vetSections(t)
		if len(t.folded) > 0 { // earlier releases left these fields 0
			r.Fingerprint += fmt.Sprintf(" folded=%q", t.folded)
		}
	}
	r.values = make([]int64, len(r.bindings))
	if err != nil {
		return err
	}
	r.raw = r.newRawWatch()
	return r.bindTypes()
}

// newTable returns the table of the input or of its sheet, and the preset as it applies to that.
func (r *Reader) newTable(p Preset, sheet *sheetText) (t table, _ Preset, err error) {
	switch form := p.Format.Form; {
	case sheet != nil:
		t, err = newCSV(sheet, p, r.schema, r.in)
	case form == JSON:
		return r.openJSON(p)
	case form == DBNTrades:
		t, err = newDBN(r.all, dbnTradeType)
	case form == DBNOrders:
		t, err = newDBN(r.all, dbnOrderType)
	case form == Columnar:
		t, err = newColumnar(r.all)
	default:
		t, err = newCSV(r.all, p, r.schema, r.in)
	}
	return t, p, err
}

// Next fills rec with the next good row. io.EOF says that there is none.
func (r *Reader) Next(rec []byte) error {
	for {
		if good, err := r.Step(rec); good || err != nil {
			return err
		}
	}
}

// Step reads one row into rec. good is false if the row was skipped or set aside.
func (r *Reader) Step(rec []byte) (good bool, err error) {
	if r.decoder != nil {
		return r.decodeStep(rec)
	}
	cells, err := r.table.next()
	if errors.Is(err, io.EOF) && r.raw != nil {
		if err := r.raw.end(); err != nil {
			return false, r.failed(err)
		}
	}
	if err != nil {
		return false, r.failed(err)
	}
	cells = r.withFolders(cells)
	excluding := r.excluding(cells)
	wanted := excluding == nil
	if r.vet != nil {
		if wrong := r.vet(cells, wanted); wrong != nil {
			return false, r.Refuse(wrong)
		}
	}
	if !wanted {
		r.skipped++
		r.left.add(excluding.name, cells[excluding.column], cells)
		return false, nil
	}
	r.wantedAny = true
	if r.raw != nil {
		if err := r.watchRaw(cells); err != nil {
			return false, r.failed(err)
		}
	}
	r.current = rec
	if wrong := r.record(rec, cells); wrong != nil {
		wrong.MayBeOtherKind = slices.Contains(cells, "") || wrong.Column == r.columnOf(values.SideField)
		return false, r.Refuse(wrong)
	}
	return true, nil
}

// failed handles an error of the table, or its end. It returns nil if reading can continue.
func (r *Reader) failed(err error) error {
	if bad, ok := errors.AsType[*badRow](err); ok {
		return r.Refuse(&RowError{Err: bad.err})
	}
	if err != io.EOF {
		r.src.Close()
		return fmt.Errorf("%s: %w", r.in.Name, err)
	}
	if d, ok := r.table.(*dbnTable); ok {
		r.skipped = d.passed
	}
	if t, ok := r.table.(*csvTable); ok {
		r.skipped += t.Unwanted()
		r.left.other = cmp.Or(r.left.other, t.FirstUnwanted())
	}
	if err := r.end(); err != nil {
		return fmt.Errorf("%s: %w", r.in.Name, err)
	}
	return io.EOF
}

// Refuse sets the current row aside, or returns its error and ends the reading.
func (r *Reader) Refuse(wrong *RowError) error {
	wrong.File, wrong.Row, wrong.Place, wrong.Text = r.in.Name, r.cursor.row(), r.place(), shorten(wrong.Text)
	var err error = wrong
	_, unreadable := errors.AsType[*values.LookupError](wrong.Err)
	if r.Rejects != nil && !unreadable && !errors.Is(wrong.Err, walltime.ErrOrder) && // which is about all rows
		!errors.Is(wrong.Err, dictionary.ErrUnverified) {
		err = r.reject(wrong)
	}
	if err != nil {
		r.src.Close()
	}
	return err
}

// Close ends the reading before the end of the file, or does nothing after it.
func (r *Reader) Close() error { return r.src.Close() }

// Ready reports whether Next can return a record without waiting for the input.
func (r *Reader) Ready() bool { return r.cursor.ready() }

func (r *Reader) place() string {
	if r.protocol != nil {
		return r.protocol.place
	}
	switch t := r.table.(type) {
	case *csvTable:
		return t.place()
	case *dbnTable:
		return "record"
	case *columnarTable:
		return "row"
	}
	return "line"
}

// end reads what is after the last row, so that the hash is that of all bytes, and
// checks the rows as a whole.
func (r *Reader) end() error {
	_, err := io.Copy(io.Discard, r.all)
	err = errors.Join(err, r.src.Close())
	for _, f := range r.env.ends {
		err = errors.Join(err, f())
	}
	return err
}

// Sum is the SHA-256 of the whole input, in hex, after the last row.
func (r *Reader) Sum() string { return hex.EncodeToString(r.hash.Sum(nil)) }

// excluding returns the first filter that does not keep a row, or nil.
func (r *Reader) excluding(cells []string) *boundFilter {
	for i := range r.filters {
		if !r.filters[i].keeps(cells) && !r.isChangeBy(r.filters[i].column, cells) {
			return &r.filters[i]
		}
	}
	return nil
}

// reject sets a row aside.
func (r *Reader) reject(e *RowError) error {
	r.rejected++
	b, err := json.Marshal(struct {
		File   string `json:"file"`
		Row    int    `json:"row"`
		Column string `json:"column,omitempty"`
		Error  string `json:"error"`
		Text   string `json:"text"`
	}{e.File, e.Row, e.Column, e.reason(), string(r.cursor.text())})
	if err == nil {
		_, err = r.Rejects.Write(append(b, '\n'))
	}
	if err != nil {
		return fmt.Errorf("rejects: %w", err)
	}
	return nil
}

// A RowError says which value of which row of which file is wrong.
type RowError struct {
	File   string
	Place  string // what Row counts: "line", or "record" for DBN
	Row    int    // from 1
	Column string // "" where it is the row as a whole
	Text   string // of the value, shortened
	Err    error

	// MayBeOtherKind says that the row has an empty cell or no side, as a deposit among trades does.
	MayBeOtherKind bool
	// AmongTrades says that the file is known to list trades, so that positions may depend on the row.
	AmongTrades bool

	isTag bool // Column is a tag of FIX
}

func (e *RowError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s %d", e.File, e.Place, e.Row)
	if e.Column != "" && e.isTag {
		fmt.Fprintf(&b, ", tag %s", e.Column)
	} else if e.Column != "" {
		fmt.Fprintf(&b, ", column %s", e.Column)
	}
	text := e.reason()
	if q := strconv.Quote(e.Text); e.Column != "" && !strings.Contains(text, e.Text) {
		fmt.Fprintf(&b, " (%s)", q)
	}
	b.WriteString(": " + text)
	return b.String()
}

// reason is what is wrong, without the prefix of our packages.
func (e *RowError) reason() string { return wording.WithoutPrefix(e.Err, "ledger: ") }

// RowAdvice implements importing.RowFailure.
func (e *RowError) RowAdvice() string {
	if errors.Is(e.Err, wording.ErrNotUTF8) {
		return "convert the file from its own encoding, as with iconv -f WINDOWS-1252 -t UTF-8"
	}
	advice := "correct the row, or skip bad rows with --rejects FILE"
	if e.AmongTrades {
		advice = "correct the row, or skip bad rows with --rejects FILE --accept rejects, so that positions lack them"
	}
	if e.MayBeOtherKind {
		return advice + "; if it is no trade, select rows with --only COLUMN=VALUE or --skip COLUMN=VALUE, or " +
			"store it with --change"
	}
	return advice
}

// Unwrap returns the cause.
func (e *RowError) Unwrap() error { return e.Err }

// shorten keeps an error readable whatever the input holds. The result is a copy:
// it outlives the line that s was cut from.
func shorten(s string) string {
	const most = 40
	if len(s) <= most {
		return strings.Clone(s)
	}
	return s[:most] + "…"
}
