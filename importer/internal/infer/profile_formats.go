package infer

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/textio"
)

// openFiles finds the inputs as an import does. Call closeAll also after an error.
func openFiles(ctx context.Context, paths []string) (files []*source.File, closeAll func(), err error) {
	var all []*source.File
	closeAll = func() {
		for _, f := range all {
			f.Close()
		}
	}
	general, _ := source.ByName("parquet") // it takes directories too
	paths, err = general.Expand(paths)
	if err != nil {
		return nil, closeAll, err
	}
	all, err = source.OpenAll(ctx, paths, nil, nil)
	if err != nil {
		return nil, closeAll, err
	}
	for _, f := range all {
		if f.Once {
			return nil, closeAll, undecided("%s can be read only once, and a mapping is inferred from the whole "+
				"input: save it as a file, or give --preset", f.Name)
		}
	}
	files = general.WithoutForeign(all, func(string, ...any) {})
	return files, closeAll, source.FindFolders(files, true)
}

// recognize returns the preset of the files, and their table if that preset needs a mapping.
func recognize(files []*source.File, given source.Settings) (preset string, t *table, err error) {
	for i := 0; i < len(files); i++ {
		own, ownTable, err := recognizeFile(files[i], given)
		if err != nil {
			return "", nil, fmt.Errorf("%s: %w", files[i].Name, err)
		}
		if i == 0 {
			preset, t = own, ownTable
			p, _ := source.ByName(preset)
			files = p.WithoutForeign(files, func(string, ...any) {})
		} else if own != preset || !t.join(ownTable) {
			return "", nil, undecided("%s and %s differ in their format or columns: import them one by one",
				files[0].Name, files[i].Name)
		}
	}
	return preset, t, nil
}

var (
	fixMessage = lazyregexp.New(`8=FIXT?\.\d|(?:\x01|\||\^A)35=\w\w?(?:\x01|\||\^A)`)
	jsonStart  = lazyregexp.New(`^\s*(\{\s*["}]|\[\s*[\[{\]])`)
	// ITCH has no mark, but a day begins with a system event of 12 bytes. Some programs write 0 for its length.
	itchStart = lazyregexp.New(`^\x00[\x00\x0c]S\x00\x00`)
	// The lengths and types of its usual messages.
	itchMessage = lazyregexp.New(`^\x00(\x27R|\x24A|\x28F|\x1fE|\x24C|\x17X|\x13D|\x23U|\x2cP)`)
)

func recognizeFile(f *source.File, given source.Settings) (string, *table, error) {
	start, err := f.Start()
	if err != nil {
		return "", nil, err
	}
	begins := func(mark string) bool { return bytes.HasPrefix(start, []byte(mark)) }
	text, _ := io.ReadAll(textio.NewReader(bytes.NewReader(start))) // reading from memory does not fail
	switch {
	case begins("PAR1"), begins("PARE"):
		return recognizeColumnar("parquet", f)
	case begins("ARROW1"), begins("\xff\xff\xff\xff"):
		return recognizeColumnar("arrow", f)
	case begins("OXLS"):
		return "segment", nil, nil
	case begins("DBN") && len(start) > 26 && start[3] < '\t':
		preset, err := recognizeDBN(start)
		return preset, nil, err
	case itchStart.Match(start):
		return "itch", nil, nil
	case textio.IsZip(start):
		return recognizeCSV(f, given)
	case jsonStart.Match(text):
		return recognizeJSON(f)
	case holdsFIX(text):
		return "fix", nil, nil
	case itchMessage.Match(start):
		return "", nil, undecided("it is binary, and may be a part of a day of ITCH; if so, give --preset itch")
	}
	return recognizeCSV(f, given)
}

// holdsFIX searches for the literal parts of fixMessage first, because that expression takes 5 ms for a file's start.
func holdsFIX(text []byte) bool {
	hasLiteralPart := bytes.Contains(text, []byte("8=FIX")) || bytes.Contains(text, []byte("35="))
	return hasLiteralPart && fixMessage.Match(text)
}

func recognizeDBN(start []byte) (string, error) {
	const schemaAt, orders, trades = 24, 0, 4
	switch binary.LittleEndian.Uint16(start[schemaAt:]) {
	case orders:
		return "dbn-mbo", nil
	case trades:
		return "dbn-trades", nil
	}
	return "", undecided("it is DBN, but its schema is neither trades nor mbo; if it has such records, give " +
		"--preset dbn-trades or dbn-mbo")
}

func recognizeColumnar(preset string, f *source.File) (string, *table, error) {
	cells, err := f.ColumnarCells()
	if err != nil {
		return "", nil, err
	}
	defer cells.Close()
	if cells.Exported {
		return preset, nil, nil // it names its own schema
	}
	t := newTable(f, cells.Names)
	t.open = (*source.File).ColumnarCells
	return preset, t, nil
}

// headerless has the rows of the venues' files that have no header.
var headerless = map[string]*lazyregexp.Regexp{
	"binance-trades":    lazyregexp.New(`^\d+(,[\d.]+){3},\d{13}(\d{3})?(,(?i:true|false)){1,2}$`),
	"binance-aggtrades": lazyregexp.New(`^\d+(,[\d.]+){2},\d+,\d+,\d{13}(\d{3})?(,(?i:true|false)){1,2}$`),
	"lobster":           lazyregexp.New(`^\d{5}\.\d+,[1-7],-?\d+,\d+,-?\d+,-?1$`),
}

// threeNumbers may be a trade of Kraken, but just as well a bid and an ask.
var threeNumbers = lazyregexp.New(`^\d{10}(\.\d+)?(,[\d.]+){2}$`)

func recognizeCSV(f *source.File, given source.Settings) (string, *table, error) {
	general, _ := source.ByName("csv")
	layout := source.Settings{Sheet: given.Sheet, NoEscape: given.NoEscape}
	layout.Columns, layout.Delimiter, layout.SkipLines = given.Columns, given.Delimiter, given.SkipLines
	layout.Values.Numbers = given.Values.Numbers
	p, _, err := layout.Apply(general)
	if err != nil {
		return "", nil, err
	}
	if len(given.Columns) > 0 {
		return "csv", newCSVTable(f, p, given.Columns), nil
	}
	search := headerSearch{only: given.Only}
	_, err = f.CSVCells(p, search.consider)
	if !errors.Is(err, source.ErrNoHeader) && search.header == nil {
		return "", nil, err
	}
	if search.header != nil {
		if venue := source.VenueOfHeader(search.header); venue != "" {
			return venue, nil, nil
		}
		return "csv", newCSVTable(f, p, search.header), nil
	}
	for venue, pattern := range headerless {
		if pattern.MatchString(search.firstRecord) {
			return venue, nil, nil
		}
	}
	const remedy = "it has one column or no header: name its columns, as in --columns time,price,size"
	if !threeNumbers.MatchString(search.firstRecord) {
		return "", nil, undecided(remedy + ", or give --preset")
	}
	if strings.Contains(strings.ToLower(filepath.Base(f.Name)), "kraken") {
		return "kraken", nil, nil
	}
	return "", nil, undecided(remedy + ", or give --preset kraken if it has Kraken's trades")
}

// A headerSearch sees the first rows, as each delimiter splits them.
type headerSearch struct {
	only        []string // the user's flags, which may name a section
	header      []string
	score       int
	firstRecord string // with commas between its cells
}

// consider prefers the section that the user has named, then a header with the usual names of a trade's numbers, then
// the row that names the most roles, and then the widest.
func (s *headerSearch) consider(cells []string) textio.Match {
	// Nearly all of the thousands of rows are records, so those are passed without an allocation.
	isLaterRecord := s.firstRecord != "" && slices.ContainsFunc(cells, isFigure)
	if len(cells) < 2 || isLaterRecord {
		return textio.Match{}
	}
	names := where(cells, func(cell string) bool { return cell != "" })
	if len(names) < 2 {
		return textio.Match{}
	}
	if slices.ContainsFunc(names, isFigure) {
		s.firstRecord = strings.Join(cells, ",")
		return textio.Match{}
	}
	var columns []*column
	for _, name := range names {
		columns = append(columns, titled(name))
	}
	found := 0
	for _, role := range []*pattern{anyTime, anyPrice, anyQuantity, anySymbol, sideName} {
		if slices.ContainsFunc(columns, role.names) {
			found++
		}
	}
	const ofTrades, ofSection = 8, 16 // each outweighs all that is less
	rank := found
	if namesTrades(names) {
		rank += ofTrades
	}
	if slices.Contains(s.only, cells[0]+"="+cells[0]) && found >= 2 {
		rank += ofSection
	}
	score := rank*textio.ColumnsMax + len(names)
	isBelowRecords := found < 2 && s.firstRecord != ""
	if score > s.score && !isBelowRecords {
		s.header, s.score = slices.Clone(cells), score
	}
	return textio.Match{}
}

// isFigure reports whether a cell has so many digits that it is a number, a time or an ID, and not a column's name.
func isFigure(cell string) bool {
	digits := 0
	for i := range len(cell) {
		if isDigit(cell[i]) {
			digits++
		}
	}
	return digits*2 > len(cell) || digits > 8
}

func isDigit(c byte) bool { return c-'0' <= 9 }

func newCSVTable(f *source.File, p source.Preset, header []string) *table {
	t := newTable(f, header)
	time := max(0, slices.IndexFunc(t.columns, anyTime.names))
	// The sections of a statement repeat the header with a few other columns.
	match := func(cells []string, least int) textio.Match {
		known := len(where(cells, func(cell string) bool { return slices.Contains(header, cell) && cell != "" }))
		at := slices.Index(cells, header[time])
		return textio.Match{Header: known >= least && at >= 0, Known: known, Time: at}
	}
	t.open = func(f *source.File) (*source.Cells, error) {
		all := len(where(header, func(name string) bool { return name != "" }))
		least := all
		cells, err := f.CSVCells(p, func(cells []string) textio.Match { return match(cells, least) })
		least = all - all/3
		return cells, err
	}
	return t
}
