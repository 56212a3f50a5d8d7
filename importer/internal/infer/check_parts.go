package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// checkParts asks about the further tables and lists of the files.
func (ck *checker) checkParts() {
	found := slices.Concat(ck.tables, ck.partsOfJSON())
	others := slices.Concat(ck.leftOut, ck.excluded)
	for _, r := range where(others, beginsTable) {
		found = append(found, ck.tableAt(r, others))
	}
	var parts []part
	for _, p := range found {
		if !slices.ContainsFunc(parts, func(other part) bool { return other.name == p.name }) {
			parts = append(parts, p)
		}
	}
	for _, p := range parts {
		if !ck.isAccepted(p.topic, p.name) && !ck.isAccepted(aboutPart, p.name) {
			ck.askAboutPart(p, parts)
		}
	}
}

func (ck *checker) askAboutPart(p part, parts []part) {
	never := with("leave it out, also of later files", "--accept", p.topic+"="+p.name)
	text := p.found + " may change a holding"
	if p.flags == nil {
		// No filter excludes the rows of a table that look like damaged trades.
		isBelow := func(r *row) bool { return r.misfit && r.line > p.line }
		if slices.ContainsFunc(ck.broken, isBelow) && !slices.Contains(ck.given.Accept, aboutRejects) {
			never = answer{Label: "set its rows aside in FILE", Placeholder: "FILE",
				Flags: append(never.Flags, "--accept", aboutRejects, "--rejects", "FILE")}
		}
		ck.ask(text, byHand("save each table as a file of its own"), never)
		return
	}
	now := with("store it by a second import", "--accept", aboutPart+"="+p.name)
	px := ck.field(roles.Price)
	hasNull := (ck.dest.History == nil && len(ck.changes) > 0) || (ck.dest.History != nil && ck.hasNull(px))
	if !p.hasPrices && !hasNull {
		now.After = []string{ck.alterCommand("--null", px+"=min")}
	}
	now.After = append(now.After, ck.importCommand(ck.flagsOfPart(p, parts)))
	ck.ask(text, now, never)
}

// flagsOfPart needs --again because the stream knows the file by then. With --dedupe, a second run appends nothing.
func (ck *checker) flagsOfPart(p part, parts []part) []string {
	flags := slices.Concat(p.flags, []string{"--again", "--dedupe"})
	if zone := ck.Settings.Values.Zone; zone != "" {
		flags = append(flags, "--tz", zone)
	}
	if ck.given.Sheet != "" {
		flags = append(flags, "--sheet", ck.given.Sheet)
	}
	flags = append(flags, "--accept", aboutPart+"="+ck.ownPart())
	for _, other := range where(parts, func(other part) bool { return other.name != p.name }) {
		flags = append(flags, "--accept", aboutPart+"="+other.name)
	}
	if !p.hasPrices {
		flags = append(flags, "--change", "COLUMN=VALUE:DIRECTION")
	}
	return flags
}

// partsOfJSON returns the lists that are not read, and may have trades or other changes of a holding. It asks at once
// if the user has not chosen the list that is read. Inside a trade or an order, a list has only its parts.
func (ck *checker) partsOfJSON() (parts []part) {
	for _, unread := range ck.table.unreadLists() {
		list := strings.TrimSuffix(unread.Name, "[]")
		k, rows := ck.table.keys, ck.table.keys.rowList()
		time, quantity := k.keyOf(list, anyTime), k.keyOf(list, anyQuantity)
		hasTrades := ck.px != nil || ck.lacksPrices
		isInner := hasTrades && (rows == "" || strings.HasPrefix(list, rows+"[]"))
		hasObjects := slices.ContainsFunc(k.paths, func(path string) bool { return strings.HasPrefix(path, list+"[].") })
		mayChangeHolding := time != "" && quantity != ""
		mayHaveRows := mayChangeHolding || (!hasTrades && rows != "" && hasObjects)
		isChosen := ck.given.TimeColumn != "" || ck.recalled
		switch {
		case isInner, !mayHaveRows:
		case isChosen && mayChangeHolding:
			parts = append(parts, part{topic: aboutList, name: list, flags: []string{"--time-column", time},
				hasPrices: k.keyOf(list, anyPrice) != "", found: fmt.Sprintf("the list %q is not read, but", list)})
		case !isChosen && !ck.isAccepted(aboutPart, list):
			instead := with("read that list instead", "--time-column", time)
			if time == "" {
				instead = withValue(instead.Label, "--time-column", list+"[].KEY", "KEY")
			}
			if mayChangeHolding && rows != "" { // the next import would ask about it
				instead.Flags = append(instead.Flags, "--accept", aboutList+"="+rows)
			}
			ck.doubt(aboutList, list, fmt.Sprintf("the list %q is not read, but may change a holding", list),
				"leave that list out", instead)
		}
	}
	return parts
}
