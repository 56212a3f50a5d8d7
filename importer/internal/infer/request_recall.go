package infer

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
)

// recall makes the settings those of the last import with this header, as far as no flag overrides them.
func (rq *request) recall(headerID string) {
	earlier, _ := url.ParseQuery(rq.lastText(headerID)) // encode wrote it
	rq.recalled = len(earlier) > 0
	rq.recallWatch(headerID)
	s := rq.given
	s.Maps, s.Sets = rq.withCurrentNames(s.Maps, true), rq.withCurrentNames(s.Sets, true)
	for _, name := range []string{"map", "set", "empty"} {
		earlier[name] = rq.withCurrentNames(earlier[name], false)
	}
	rq.asBefore = rq.recalled
	rq.hasOldFee = hasLeft(earlier["map"], feeField) && !earlier.Has(soundSum) && !hasLeft(s.Maps, feeField)
	rq.forgetOverridden(earlier, &s)
	texts, lists, switches := remembered(&s)
	for name, text := range texts {
		if *text != "" && earlier.Has(name) && *text != earlier.Get(name) {
			rq.asBefore = false
		}
		*text = cmp.Or(*text, earlier.Get(name))
	}
	for name, list := range lists {
		*list = slices.Concat(earlier[name], where(*list, func(item string) bool {
			return !slices.Contains(earlier[name], item)
		}))
	}
	for name, on := range switches {
		*on = *on || earlier.Has(name)
	}
	rq.stated = map[string]string{}
	for _, pair := range s.Maps {
		field, spec, _ := strings.Cut(pair, "=")
		rq.stated[field] = spec
	}
	s.Maps = nil
	for _, list := range lists {
		*list = slices.Clip(*list) // each copy grows by itself
	}
	rq.known = s
}

func (rq *request) recallWatch(headerID string) {
	earlier, _ := url.ParseQuery(rq.lastText(headerID + watchSuffix)) // nextWatch wrote it
	rq.isUnconfirmed = earlier.Get(unconfirmedKey) == "1"
	if earlier.Has(unusedKey) {
		rq.unused, _ = url.ParseQuery(earlier.Get(unusedKey))
	}
}

// withCurrentNames follows the renaming of fields. It leaves out those that the stream lacks, unless they are given.
func (rq *request) withCurrentNames(pairs []string, given bool) (current []string) {
	for _, pair := range pairs {
		field, value, isPair := strings.Cut(pair, "=")
		m, exists := rq.member(field)
		_, isSplitUUID := rq.member(field + "_hi")
		if exists && isPair {
			current = append(current, m.Name+"="+value)
		} else if given || value == "" || isSplitUUID {
			current = append(current, pair)
		}
	}
	return current
}

// forgetOverridden removes the earlier flags that the given ones replace.
func (rq *request) forgetOverridden(earlier url.Values, given *source.Settings) {
	forget := func(name string, by []string) {
		earlier[name] = where(earlier[name], func(pair string) bool { return !hasLeft(by, leftOf(pair)) })
	}
	side := rq.field(roles.Side)
	for i, pair := range given.Maps {
		for _, old := range earlier["map"] {
			if leftOf(pair) == side && columnOf(pair) == columnOf(old) {
				given.Maps[i] = withEarlierWords(pair, old)
			}
		}
	}
	filled := slices.Concat(given.Maps, given.Sets)
	for _, pair := range filled {
		// New words for sides change no row that was imported without them, unless they are known words.
		if !slices.Contains(slices.Concat(earlier["map"], earlier["set"]), pair) && !addsOnlyWords(pair, earlier["map"]) {
			rq.asBefore = false
		}
	}
	if given.Values.SignedQty && hasLeft(earlier["set"], side) {
		filled, rq.asBefore = append(filled, side), false
	}
	if given.Symbol != "" || given.Values.Date != "" || given.Values.Fold != "" {
		rq.asBefore = false
	}
	if given.TimeColumn != "" && given.TimeColumn != earlier.Get("time-column") {
		earlier.Del("date-column")
		earlier.Del("time-format")
	}
	if len(given.Key) > 0 {
		earlier.Del("key")
	}
	forget("map", filled)
	forget("set", filled)
	forget("empty", given.Empty)
	forget("only", given.Only)
	forget("skip", given.Only)
	rq.forgetChanges(earlier, given)
}

// forgetChanges removes the values of earlier changes that a given --change or --skip names.
func (rq *request) forgetChanges(earlier url.Values, given *source.Settings) {
	named := map[[2]string]bool{}
	name := func(column string, values []string) {
		for _, value := range values {
			named[[2]string{textio.FoldName(column), value}] = true
		}
	}
	for _, text := range given.Skip {
		f, _ := source.ParseFilter(text, true) // the options were checked
		name(f.Column, f.Values)
	}
	for _, text := range where(given.Change, func(text string) bool { return !slices.Contains(earlier["change"], text) }) {
		c, _ := source.ParseChange(text)
		name(c.Column, c.Values)
		rq.asBefore = false
	}
	var kept []string
	for _, text := range earlier["change"] {
		c, _ := source.ParseChange(text)
		c.Values = where(c.Values, func(value string) bool { return !named[[2]string{textio.FoldName(c.Column), value}] })
		if len(c.Values) > 0 {
			kept = append(kept, c.String())
		}
	}
	earlier["change"] = kept
}

// tableOf returns the pairs of side=COLUMN:{…}, or nil.
func tableOf(mapping string) []string {
	_, conversion, _ := strings.Cut(mapping, ":")
	return sideTable(conversion)
}

// sideTable returns the pairs of a conversion such as {B=buy,S=sell}, or nil.
func sideTable(conversion string) []string {
	if !strings.HasPrefix(conversion, "{") || !strings.HasSuffix(conversion, "}") {
		return nil
	}
	return strings.Split(conversion[1:len(conversion)-1], ",")
}

// withEarlierWords adds to a table of sides the words of an earlier one.
func withEarlierWords(mapping, earlier string) string {
	table := tableOf(mapping)
	if table == nil {
		return mapping
	}
	table = append(table, where(tableOf(earlier), func(pair string) bool { return !hasLeft(table, leftOf(pair)) })...)
	slices.Sort(table)
	return columnOf(mapping) + ":{" + strings.Join(table, ",") + "}"
}

func addsOnlyWords(mapping string, earlier []string) bool {
	i := slices.IndexFunc(earlier, func(old string) bool { return columnOf(old) == columnOf(mapping) })
	if i < 0 || tableOf(mapping) == nil {
		return false
	}
	old := tableOf(earlier[i])
	return !slices.ContainsFunc(tableOf(mapping), func(pair string) bool {
		wasKnown := hasLeft(old, leftOf(pair)) || verdictOf(leftOf(pair)) != unknown
		return wasKnown && !slices.Contains(old, pair)
	})
}
