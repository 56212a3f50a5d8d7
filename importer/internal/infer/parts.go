package infer

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
)

// A part is a further table or list of the files that may change a holding. One import reads only one part.
type part struct {
	topic, name string
	found       string   // the start of its question
	flags       []string // select the part; nil if none can
	hasPrices   bool
	mayBeCash   bool // it has only amounts, as a list of dividends does
}

func (in *inference) addPart(p part) {
	if !slices.ContainsFunc(in.parts, func(other part) bool { return other.name == p.name }) {
		in.parts = append(in.parts, p)
	}
}

func hasName(cells []string, p *pattern) bool {
	return slices.ContainsFunc(cells, func(cell string) bool { return p.matches(fold(cell)) })
}

// namesTrades reports whether a header has the usual names for a time, a quantity and a price.
func namesTrades(header []string) bool {
	return hasName(header, plainTime) && hasName(header, plainQuantity) && hasName(header, plainPrice)
}

// beginsTable reports whether a row is a header with times and quantities.
func beginsTable(r *row) bool {
	if slices.ContainsFunc(r.cells, isFigure) || !hasName(r.cells, plainTime) {
		return false
	}
	return hasName(r.cells, plainQuantity) || (hasName(r.cells, vagueQuantity) && hasName(r.cells, plainPrice))
}

// findTablesAbove judges the rows that the reader has skipped as titles. Those may also be trades without a header.
func (in *inference) findTablesAbove(cells *source.Cells) {
	var rows []*row
	cells.Titles(func(cells []string, line int) { rows = append(rows, &row{cells: cells, line: line}) })
	hasHeader := false
	for i, r := range rows {
		hasRows := i+1 < len(rows) && slices.ContainsFunc(rows[i+1].cells, isFigure)
		hasSide := slices.ContainsFunc(r.cells, func(cell string) bool { return len(cell) > 1 && verdictOf(cell).isSide() })
		isTrade := hasSide && len(where(r.cells, isFigure)) >= 3 // a time, a quantity and a price
		if (hasRows && beginsTable(r)) || (isTrade && !hasHeader) {
			in.addTable(r, rows)
		}
		hasHeader = hasHeader || (hasRows && hasName(r.cells, anyQuantity))
	}
}

// findTables looks for headers among the rows that are not stored.
func (in *inference) findTables(rows []*row) {
	for _, r := range where(rows, beginsTable) {
		in.addTable(r, rows)
	}
}

// addTable knows a section of a statement by its name, with which each of its rows begins.
func (in *inference) addTable(header *row, rows []*row) {
	name := cmp.Or(textio.Comparable(header.cells[0]), "header")
	p := part{topic: aboutTable, name: name, hasPrices: hasName(header.cells, plainPrice),
		found: fmt.Sprintf("line %d begins the table %.40q, which is not read but", header.line, name)}
	isSection := slices.ContainsFunc(rows, func(r *row) bool {
		return len(r.cells) > 0 && r.cells[0] == header.cells[0] && slices.ContainsFunc(r.cells, isFigure)
	})
	if isSection && beginsTable(header) && fitsFilter(name) && name != in.ownPart() {
		p.flags = []string{"--only", name + "=" + name}
	}
	in.addPart(p)
}

// ownPart returns the name that the part which is read has for an import of another part.
func (in *inference) ownPart() string {
	if in.table.keys != nil {
		return in.table.keys.rowList()
	}
	return in.table.columns[0].name
}

// askAboutParts gives a command that stores every part.
func (in *inference) askAboutParts() {
	for _, p := range in.parts {
		if in.isAccepted(p.topic, p.name) || in.isAccepted(aboutPart, p.name) {
			continue
		}
		never, now := []string{"--accept", p.topic + "=" + p.name}, []string{"--accept", aboutPart + "=" + p.name}
		text := p.found + " may change a holding: "
		orNever := "; to leave it out of all files, give " + source.ShellWords(never...)
		if p.flags == nil {
			in.needsSplit = true
			in.ask(text+"save each table as a file of its own"+orNever).Offer("leave that table out", never...)
			continue
		}
		q := in.ask(fmt.Sprintf("%sgive %s, and then import it with %s%s", text, source.ShellWords(now...),
			source.ShellWords(in.flagsOfPart(p)...), orNever))
		q.Template = now
		q.Offer("go on; I will import that too", now...)
		q.Offer("leave that out, also of later files", never...)
		if p.mayBeCash {
			continue
		}
		px := in.field(roles.Price)
		hasNull := (in.dest.History == nil && len(in.changes) > 0) || (in.dest.History != nil && in.hasNull(px))
		if alter := in.alterCommand("--null", px+"=min"); !p.hasPrices && !hasNull && !slices.Contains(in.after, alter) {
			in.after = append(in.after, alter)
		}
		command := []string{"ledgerctl", "import", in.given.Location}
		in.after = append(in.after, source.ShellWords(slices.Concat(command, in.paths, in.flagsOfPart(p))...))
	}
}

// flagsOfPart needs --again because the stream knows the file by then. With --dedupe, a second run appends nothing.
func (in *inference) flagsOfPart(p part) []string {
	flags := slices.Concat(p.flags, []string{"--again", "--dedupe"})
	if zone := in.Settings.Values.Zone; zone != "" {
		flags = append(flags, "--tz", zone)
	}
	if in.given.Sheet != "" {
		flags = append(flags, "--sheet", in.given.Sheet)
	}
	flags = append(flags, "--accept", aboutPart+"="+in.ownPart())
	for _, other := range where(in.parts, func(other part) bool { return other.name != p.name }) {
		flags = append(flags, "--accept", aboutPart+"="+other.name)
	}
	if !p.hasPrices {
		flags = append(flags, "--change", "COLUMN=VALUE:DIRECTION")
	}
	return flags
}
