package infer

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
)

// A stream remembers its mappings among the strings of importing.MemoryField. Strings are durable before their records,
// and follow a stream into every backup, bucket and replica.

const (
	entryFormat = "(import) %s %s %d %d %s" // header, version, part, parts, text
	partSize    = 192
	soundSum    = "sound-sum" // follows a mapping whose sum of fees has no column that was only guessed

	// What an import has left out is a text of its own, so that release 10 finds the mapping as it would write it.
	watchSuffix    = "-watch"      // follows the header's ID in the entries of that text
	unusedKey      = "unused"      // see watchUnused
	unconfirmedKey = "unconfirmed" // 1 if only the timeout has accepted the mapping
	askedKey       = "asked"       // see inheritAnswers
)

// remembered names the settings that hold for every file with a header. The others, such as --symbol, --date and
// --dedupe, are about one file.
func remembered(s *source.Settings) (texts map[string]*string, lists map[string]*[]string, switches map[string]*bool) {
	v := &s.Values
	texts = map[string]*string{"time-column": &s.TimeColumn, "date-column": &s.DateColumn, "time-format": &v.TimeFormat,
		"tz": &v.Zone, "decimal": &v.Decimal, "thousands": &v.Thousands, "file-name": &s.FileName}
	lists = map[string]*[]string{"map": &s.Maps, "set": &s.Sets, "empty": &s.Empty, "only": &s.Only, "skip": &s.Skip,
		"key": &s.Key, "change": &s.Change, "accept": &s.Accept}
	return texts, lists, map[string]*bool{"signed-qty": &v.SignedQty, "round": &v.Round}
}

func encode(s source.Settings) string {
	texts, lists, switches := remembered(&s)
	flags := url.Values{}
	for name, text := range texts {
		if *text != "" {
			flags.Set(name, *text)
		}
	}
	for name, list := range lists {
		flags[name] = *list
		if name != "key" && name != "change" { // only their order matters
			flags[name] = slices.Compact(slices.Sorted(slices.Values(*list)))
		}
	}
	for name, on := range switches {
		if *on {
			flags.Set(name, "1")
		}
	}
	return flags.Encode()
}

func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// lastText returns the last complete version of the entries with an ID, or "".
func (rq *request) lastText(id string) (text string) {
	versions := map[string][]string{}
	for _, entry := range rq.dest.Memory {
		var header, version, piece string
		var part, parts int
		_, err := fmt.Sscanf(entry, entryFormat, &header, &version, &part, &parts, &piece)
		if err != nil || header != id || part != len(versions[version])+1 {
			continue
		}
		versions[version] = append(versions[version], piece)
		if part == parts {
			text = strings.Join(versions[version], "")
		}
	}
	return text
}

// entriesOf returns the strings that hold a new version of a text, or nil if the stream has that text.
func (rq *request) entriesOf(id, text string) (entries []string) {
	if text == rq.lastText(id) {
		return nil
	}
	// The number of entries makes a version new, also when a flag is changed back.
	version := digest(fmt.Sprint(len(rq.dest.Memory), " ", text))
	pieces := slices.Collect(slices.Chunk([]byte(text), partSize))
	for i, piece := range pieces {
		entries = append(entries, fmt.Sprintf(entryFormat, id, version, i+1, len(pieces), piece))
	}
	return entries
}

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
	rq.lacksAnswers = rq.recalled && !earlier.Has(askedKey)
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
