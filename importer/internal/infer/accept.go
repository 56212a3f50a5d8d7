package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
)

// A doubt is a sign in the values that the records would be wrong. It stops the import until a flag removes its cause,
// or --accept names it as TOPIC=SUBJECT. The subject is usually a column.

// The topics of doubts. Streams remember these names.
const (
	aboutAccounts    = "accounts"
	aboutAmounts     = "amounts"
	aboutColumn      = "column"
	aboutFee         = "fee"
	aboutFeeUnits    = "fee-units"
	aboutFeeDecimals = "fee-decimals"
	aboutInstruments = "instruments"
	aboutLimit       = "limit"
	aboutList        = "list"
	aboutMultiplier  = "multiplier"
	aboutOrder       = "order"
	aboutOrderTotal  = "order-total"
	aboutPrice       = "price"
	aboutProduct     = "product"
	aboutRepeats     = "repeats"
	aboutRows        = "rows"
	aboutSales       = "sales"
	aboutSigns       = "signs"
	aboutSpelling    = "spelling"
	aboutSymbol      = "symbol"
	aboutTable       = "table"
	aboutTime        = "time"

	// These hold for one import. Remembered, they would drop trades of a later file in silence.
	aboutLeg     = "leg"
	aboutPart    = "part"
	aboutRejects = "rejects"
)

var topics = []string{aboutAccounts, aboutAmounts, aboutColumn, aboutFee, aboutFeeUnits, aboutFeeDecimals,
	aboutInstruments, aboutLimit, aboutList, aboutMultiplier, aboutOrder, aboutOrderTotal, aboutPrice, aboutProduct,
	aboutRepeats, aboutRows, aboutSales, aboutSigns, aboutSpelling, aboutSymbol, aboutTable, aboutTime, aboutLeg,
	aboutPart, aboutRejects, importing.OverlapDoubt}

// CheckAccepted refuses a value of --accept that names no doubt.
func CheckAccepted(names []string) error {
	for _, name := range names {
		if !slices.Contains(topics, leftOf(name)) {
			return fmt.Errorf("--accept: %q is no doubt: give the name that the import's error has", name)
		}
	}
	return nil
}

// splitAccepted gives the import the only name that it needs itself, and the stream the names that last.
func (in *inference) splitAccepted() {
	in.accepted = in.Settings.Accept
	in.Settings.Accept = where(in.accepted, func(name string) bool { return name == importing.OverlapDoubt })
	in.decisions.Accept = where(in.accepted, func(name string) bool {
		return !slices.Contains([]string{aboutLeg, aboutPart, aboutRejects}, leftOf(name))
	})
}

func (in *inference) isAccepted(topic, subject string) bool {
	return slices.Contains(in.accepted, topic+"="+subject)
}

// accept ends a doubt that another flag has answered, also for later files.
func (in *inference) accept(topic, subject string) {
	if !in.isAccepted(topic, subject) {
		in.accepted = append(in.accepted, topic+"="+subject)
		in.decisions.Accept = append(in.decisions.Accept, topic+"="+subject)
	}
}

// doubt asks about a doubt that is not accepted, and otherwise returns nil. remedy has the flags that remove its
// cause, if there are any. The refusal's command has those, so that copying the command gives right records.
func (in *inference) doubt(topic, subject, text string, remedy ...string) *importing.Question {
	if in.isAccepted(topic, subject) {
		return nil
	}
	accept := []string{"--accept", topic + "=" + subject}
	q := in.ask(fmt.Sprintf("%s; if the file is right as it is read, give %s", text, source.ShellWords(accept...)))
	q.Template = accept
	if remedy != nil {
		q.Template = remedy
		q.Offer("use "+strings.Join(remedy, " "), remedy...)
	}
	q.Offer("the file is right as it is read", accept...)
	return q
}

// doubtUnless is doubt, unless a flag of this import has answered it.
func (in *inference) doubtUnless(isAnswered bool, topic, subject, text string, remedy ...string) {
	if isAnswered {
		in.accept(topic, subject)
	}
	in.doubt(topic, subject, text, remedy...)
}

// doubtColumn asks for the column of a role. Naming that column ends the doubt, but an earlier guess does not.
func (in *inference) doubtColumn(role string, c *column, topic, text string) {
	if in.isGiven(role) {
		in.accept(topic, c.name)
	}
	if !in.isAccepted(topic, c.name) {
		in.askColumn(role, text)
	}
}

// doubtWithout is doubt for something that the stream needs a further field for.
func (in *inference) doubtWithout(field, topic, subject, text string) {
	add := in.alterCommand("--add", field)
	if q := in.doubt(topic, subject, text+": first run "+add); q != nil {
		q.Template = nil
		in.before = append(in.before, add)
	}
}

func (in *inference) alterCommand(flag, value string) string {
	return source.ShellWords("ledgerctl", "alter", in.given.Location, flag, value)
}

// askAboutRejects is Plan.AskAboutRejects.
func (in *inference) askAboutRejects(count uint64, first []string) error {
	in.ask(fmt.Sprintf("positions would lack the trades among the bad rows, of which there are %d (%s): correct them, "+
		"or store the file without them", count, strings.Join(first, "; ")), "--accept", aboutRejects).
		Offer("store the file without them", "--accept", aboutRejects)
	return in.refusal()
}
