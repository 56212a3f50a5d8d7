package wording

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// A Part is a piece of a message.
type Part struct {
	Text  string `json:"text"`            // as ledgerctl prints it
	Param string `json:"param,omitempty"` // that Text names, as in a request: "opening_account"
	Value string `json:"value,omitempty"` // that Text gives the parameter
}

// irregular has the parameters whose names do not follow from their text. Only Go has those with capitals.
var irregular = map[string]string{"--raw-values": "raw", "SyncEvery": "sync_every", "AppendTime": "append_time",
	"Unique": "unique", "Window": "window", "AllowGaps": "allow_gaps", "AmendmentsTo": "amendments_to"}

// choices has the values that a message may write after a parameter.
var choices = map[string][]string{"amendments": {"apply", "ignore"}, "order": {"time", "seq"}}

// Parts returns the pieces of a message, or nil if it names no parameter.
func Parts(message string) (parts []Part) {
	done := 0
	for at := 0; at < len(message); {
		p := next(message[at:])
		if p.Param != "" {
			parts = append(parts, Part{Text: message[done:at]}, p)
			done = at + len(p.Text)
		}
		at += len(p.Text)
	}
	if parts == nil {
		return nil
	}
	return append(parts, Part{Text: message[done:]})
}

// next returns the start of a text. The caller's own input in quotes and a command to run name no parameters.
func next(text string) Part {
	if quoted, err := strconv.QuotedPrefix(text); err == nil {
		return Part{Text: quoted}
	}
	if text[0] == '\'' {
		return Part{Text: text[:strings.IndexByte(text[1:], '\'')+2]}
	}
	if strings.HasPrefix(text, "ledgerctl ") {
		return Part{Text: before(text, ";,")}
	}
	const separators = " \n\"(),.:;="
	word := before(text, separators)
	p := Part{Text: cmp.Or(word, text[:1]), Param: irregular[word]}
	if flag, ok := strings.CutPrefix(word, "--"); ok && flag >= "a" && p.Param == "" {
		p.Param = strings.ReplaceAll(flag, "-", "_")
	}
	rest := strings.TrimPrefix(text[len(word):], " ")
	if value := before(rest, separators); slices.Contains(choices[p.Param], value) {
		p.Text, p.Value = word+" "+value, value
	}
	return p
}

func before(text, separators string) string {
	if at := strings.IndexAny(text, separators); at >= 0 {
		return text[:at]
	}
	return text
}

// Rename returns a message with a front end's name for each parameter. If that is "", the text stays.
func Rename(message string, name func(Part) string) string {
	var out strings.Builder
	for _, p := range Parts(message) {
		if p.Param != "" {
			p.Text = cmp.Or(name(p), p.Text)
		}
		out.WriteString(p.Text)
	}
	return cmp.Or(out.String(), message)
}

// Spell returns a name for the parameter, followed by a separator and the value if there is one.
func (p Part) Spell(name, separator string) string {
	if p.Value == "" {
		return name
	}
	return name + separator + p.Value
}
