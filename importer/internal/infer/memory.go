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
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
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

// headerID ignores the order of the columns, since a mapping names them.
func (t *table) headerID() string {
	var names []string
	for _, c := range t.columns {
		if c.title != "" {
			names = append(names, textio.FoldName(c.plain))
		}
	}
	slices.Sort(names)
	return digest(strings.Join(names, "\n"))
}

// lastText returns the last complete version of the entries with an ID, or "".
func (in *inference) lastText(id string) (text string) {
	versions := map[string][]string{}
	for _, entry := range in.dest.Memory {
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

// recall makes the settings those of the last import with this header, as far as no flag overrides them.
func (in *inference) recall() {
	earlier, _ := url.ParseQuery(in.lastText(in.table.headerID())) // encode wrote it
	in.recalled = len(earlier) > 0
	in.recallWatch()
	s := in.given
	s.Maps, s.Sets = in.withCurrentNames(s.Maps, true), in.withCurrentNames(s.Sets, true)
	for _, name := range []string{"map", "set", "empty"} {
		earlier[name] = in.withCurrentNames(earlier[name], false)
	}
	in.AsBefore = in.recalled
	in.hasOldFee = hasLeft(earlier["map"], feeField) && !earlier.Has(soundSum) && !hasLeft(s.Maps, feeField)
	in.forgetOverridden(earlier, &s)
	texts, lists, switches := remembered(&s)
	for name, text := range texts {
		if *text != "" && earlier.Has(name) && *text != earlier.Get(name) {
			in.AsBefore = false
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
	in.stated = map[string]string{}
	for _, pair := range s.Maps {
		field, spec, _ := strings.Cut(pair, "=")
		in.stated[field] = spec
	}
	s.Maps = nil
	for _, list := range lists {
		*list = slices.Clip(*list) // both copies grow
	}
	in.Settings, in.decisions = s, s
	in.splitAccepted()
}

// withCurrentNames follows the renaming of fields. It leaves out those that the stream lacks, unless they are given.
func (in *inference) withCurrentNames(pairs []string, given bool) (current []string) {
	for _, pair := range pairs {
		field, value, isPair := strings.Cut(pair, "=")
		m, exists := in.member(field)
		_, isSplitUUID := in.member(field + "_hi")
		if exists && isPair {
			current = append(current, m.Name+"="+value)
		} else if given || value == "" || isSplitUUID {
			current = append(current, pair)
		}
	}
	return current
}

// forgetOverridden removes the earlier flags that the given ones replace.
func (in *inference) forgetOverridden(earlier url.Values, given *source.Settings) {
	forget := func(name string, by []string) {
		earlier[name] = where(earlier[name], func(pair string) bool { return !hasLeft(by, leftOf(pair)) })
	}
	side := in.field(roles.Side)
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
			in.AsBefore = false
		}
	}
	if given.Values.SignedQty && hasLeft(earlier["set"], side) {
		filled, in.AsBefore = append(filled, side), false
	}
	if given.Symbol != "" || given.Values.Date != "" || given.Values.Fold != "" {
		in.AsBefore = false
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
	in.forgetChanges(earlier, given)
}

// forgetChanges removes the values of earlier changes that a given --change or --skip names.
func (in *inference) forgetChanges(earlier url.Values, given *source.Settings) {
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
		in.AsBefore = false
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

// remember sets the entries for this import's decisions, unless the stream has them.
func (in *inference) remember() {
	_, exists := in.member(importing.MemoryField)
	isMapped := hasLeft(in.Settings.Maps, importing.MemoryField) || hasLeft(in.Settings.Sets, importing.MemoryField)
	fields := len(in.Settings.Maps) + len(in.Settings.Sets)
	isSelfEvident := in.px == nil && encode(in.given) == "" && in.decisions.Values.TimeFormat == "" &&
		in.numbers.Decimal != ","
	lacksField := func(c *column) bool { return !c.kept && c.title != "" && len(c.valuesIn(in.records)) == 0 }
	mustWatch := in.dest.History == nil && fields < schema.MaxFields && slices.ContainsFunc(in.table.columns, lacksField)
	switch {
	case exists, isMapped:
	case isSelfEvident && !mustWatch: // the schema has all that the next file needs
		return
	case in.dest.History != nil:
		in.note("the stream cannot remember this mapping for the next file until it has a field for that: %s",
			in.alterCommand("--add", importing.MemoryField+":u32"))
		in.doubtForgottenMultiples()
		return
	case fields >= schema.MaxFields:
		in.note("the stream cannot remember this mapping for the next file, because it has no field to spare")
		in.doubtForgottenMultiples()
		return
	}
	if !isMapped {
		in.Settings.Sets = append(in.Settings.Sets, importing.MemoryField+"=auto")
	}
	in.watchUnused()
	text := encode(in.decisions)
	if len(in.fees) > 1 && !in.hasOldFee {
		text += "&" + soundSum + "=1"
	}
	id := in.table.headerID()
	mapping := in.entriesOf(id, text)
	if mapping != nil {
		in.IsNew = true
		if in.recalled {
			in.note("this changes the mapping that the stream remembers for files with these columns")
		}
	}
	ofSymbols := append(in.multipleEntries(), in.termEntries()...)
	in.Remember = map[importing.Consent][]string{}
	for _, consent := range []importing.Consent{importing.Unasked, importing.Accepted, importing.TimedOut} {
		// The mapping comes last, so that no crash leaves it without its mark as unconfirmed.
		in.Remember[consent] = slices.Concat(ofSymbols, in.entriesOf(id+watchSuffix, in.nextWatch(consent)), mapping)
	}
}

// entriesOf returns the strings that hold a new version of a text, or nil if the stream has that text.
func (in *inference) entriesOf(id, text string) (entries []string) {
	if text == in.lastText(id) {
		return nil
	}
	// The number of entries makes a version new, also when a flag is changed back.
	version := digest(fmt.Sprint(len(in.dest.Memory), " ", text))
	pieces := slices.Collect(slices.Chunk([]byte(text), partSize))
	for i, piece := range pieces {
		entries = append(entries, fmt.Sprintf(entryFormat, id, version, i+1, len(pieces), piece))
	}
	return entries
}
