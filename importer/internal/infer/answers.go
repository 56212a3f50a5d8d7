package infer

import (
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
)

// The label of an answer says what the import then stores, or what the user does.
type answer = importing.Answer

// with returns the answer that consists of some flags.
func with(label string, flags ...string) answer { return answer{Label: label, Flags: flags} }

// withValue returns the answer whose last flag has a placeholder, with some usual values for that.
func withValue(label, flag, value, placeholder string, usual ...importing.Value) answer {
	return answer{Label: label, Flags: []string{flag, value}, Placeholder: placeholder, Values: usual}
}

func valuesOf(texts ...string) (usual []importing.Value) {
	for _, text := range texts {
		usual = append(usual, importing.Value{Text: text})
	}
	return usual
}

// byHand returns the answer that no flag can give.
func byHand(label string) answer { return answer{Label: label, IsManual: true} }

// withColumn returns the answer whose flag has the placeholder COLUMN, for which a terminal lists the columns.
func withColumn(label, flag, value, role string) answer {
	a := withValue(label, flag, value, "COLUMN")
	a.Roles = []string{role}
	return a
}

// naming returns the answer that names the columns of some roles.
func (rq *request) naming(label string, needed ...string) answer {
	a := answer{Label: label, Placeholder: "COLUMN", Roles: needed}
	for _, role := range needed {
		a.Flags = append(a.Flags, "--map", rq.field(role)+"=COLUMN")
	}
	return a
}

// addingField returns the answer for something that the stream needs a further field for.
func (rq *request) addingField(label, field string) answer {
	return answer{Label: label, Before: []string{rq.alterCommand("--add", field)}}
}

// inNewStream turns an answer that would not fit the stored records into a command of its own.
func (rq *request) inNewStream(a answer) answer {
	settings := rq.given
	settings.Location = "NEW_STREAM"
	command := settings.Command(append([]string{"EARLIER_FILES"}, rq.paths...))
	return answer{Label: a.Label + ", in a new stream", IsManual: true,
		After: []string{strings.TrimSpace(command + " " + source.ShellWords(a.Flags...))}}
}

// givingSides returns the answer that makes some words of a column purchases or sales.
func (rq *request) givingSides(c *column, words []string) answer {
	field := rq.field(roles.Side)
	table := tableOf(rq.stated[field])
	for _, word := range words {
		table = append(table, word+"=SIDE")
	}
	return withValue("store them as trades", "--map", field+"="+c.name+":{"+strings.Join(table, ",")+"}", "SIDE",
		valuesOf(string(buy), string(sell))...)
}

// changingHoldings returns the answer that stores the rows with some values of a column without their prices.
func (rq *request) changingHoldings(c *column, texts []string, haveSides bool) answer {
	a := answer{Label: "store them without a price", Placeholder: "DIRECTION"}
	for _, text := range texts {
		a.Flags = append(a.Flags, "--change", c.name+"="+text+":DIRECTION")
	}
	offer := func(d source.Direction, label string) {
		a.Values = append(a.Values, importing.Value{Text: string(d), Label: label})
	}
	if haveSides {
		offer(source.OwnSide, "as their side says")
	}
	offer(source.In, "they add")
	offer(source.Out, "they take")
	offer(source.Signed, "by their sign")
	offer(source.Close, "towards flat")
	if px := rq.field(roles.Price); rq.dest.History != nil && !rq.hasNull(px) {
		a.Before = []string{rq.alterCommand("--null", px+"=min")}
	}
	return a
}

func leavingOut(c *column, texts ...string) answer {
	return with("leave them out", "--skip", c.name+"="+strings.Join(texts, ","))
}
