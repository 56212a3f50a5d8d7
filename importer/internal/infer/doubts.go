package infer

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/text/importing"
)

// A doubt is a sign in the values that the records would be wrong. It stops the import until a flag removes its cause,
// or --accept names it as TOPIC=SUBJECT. The subject is usually a column.

// The topics of doubts. Streams remember these names.
const (
	aboutAccounts    = "accounts"
	aboutAddresses   = "addresses"
	aboutAmounts     = "amounts"
	aboutCoinFee     = "coin-fee"
	aboutColumn      = "column"
	aboutEvents      = "events"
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
	aboutSpare       = "spare"
	aboutSpelling    = "spelling"
	aboutSymbol      = "symbol"
	aboutTable       = "table"
	aboutTime        = "time"

	// These hold for one import. Remembered, they would drop trades of a later file in silence.
	aboutLeg     = "leg"
	aboutPart    = "part"
	aboutRejects = "rejects"
)

var topics = []string{aboutAccounts, aboutAddresses, aboutAmounts, aboutCoinFee, aboutColumn, aboutEvents, aboutFee,
	aboutFeeUnits, aboutFeeDecimals, aboutInstruments, aboutLimit, aboutList, aboutMultiplier, aboutOrder,
	aboutOrderTotal, aboutPrice, aboutProduct, aboutRepeats, aboutRows, aboutSales, aboutSigns, aboutSpare, aboutSpelling,
	aboutSymbol, aboutTable, aboutTime, aboutLeg, aboutPart, aboutRejects, importing.OverlapDoubt}

// CheckAccepted refuses a value of --accept that names no question.
func CheckAccepted(names []string) error {
	for _, name := range names {
		if !slices.Contains(topics, leftOf(name)) {
			return fmt.Errorf("--accept: %q is no question: give the name that the import's error has", name)
		}
	}
	return nil
}

// lasts reports whether a stream remembers that a doubt is accepted.
func lasts(name string) bool {
	return !slices.Contains([]string{aboutLeg, aboutPart, aboutRejects}, leftOf(name))
}

// An inquiry collects the questions of one step.
type inquiry struct {
	questions []*importing.Question
	accepted  []string // the names of doubts
	raised    []string // likewise
}

// ask adds a question, unless that is there already.
func (iq *inquiry) ask(text string, answers ...answer) {
	iq.add(&importing.Question{Text: text, Answers: answers})
}

func (iq *inquiry) add(q *importing.Question) {
	if !slices.ContainsFunc(iq.questions, func(other *importing.Question) bool { return other.Text == q.Text }) {
		iq.questions = append(iq.questions, q)
	}
}

func (iq *inquiry) isAccepted(topic, subject string) bool {
	return slices.Contains(iq.accepted, topic+"="+subject)
}

// acceptIf ends a doubt if another flag has answered it, also for later files.
func (iq *inquiry) acceptIf(isAnswered bool, topic, subject string) {
	if isAnswered && !iq.isAccepted(topic, subject) {
		iq.accepted = append(iq.accepted, topic+"="+subject)
	}
}

// doubt asks about a doubt that is not accepted. asRead says what the import stores if the user accepts it, and the
// remedies remove its cause.
func (iq *inquiry) doubt(topic, subject, text, asRead string, remedies ...answer) {
	name := topic + "=" + subject
	if !iq.isAccepted(topic, subject) && !slices.Contains(iq.raised, name) {
		iq.raised = append(iq.raised, name)
		iq.ask(text, append(remedies, with(asRead, "--accept", name))...)
	}
}
