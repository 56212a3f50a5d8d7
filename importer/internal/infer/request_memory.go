package infer

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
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
