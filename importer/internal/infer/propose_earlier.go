package infer

import "slices"

// inheritAnswers migrates a mapping of release 13 or before, which lacks the mark askedKey. Those releases did not ask
// about unknown kinds, further charges or addresses. What they have stored counts as the user's answer, so that the
// next file is stored like the earlier ones. A value that those provably lacked is a question all the same.
func (pr *proposer) inheritAnswers() {
	if !pr.lacksAnswers {
		return
	}
	accept := func(topic, subject string) { pr.known.Accept = append(pr.known.Accept, topic+"="+subject) }
	for _, c := range pr.table.columns {
		texts := where(c.valuesIn(pr.rows), func(text string) bool {
			return !pr.unused.Has(c.memoryName()) || pr.unused.Get(c.memoryName()) == digest(text)
		})
		isOfFee := pr.isMapped(c) || slices.Contains(pr.termsOf(pr.stated[feeField]), c)
		mayHaveBeenFree := fee.names(c) && pr.isOpen(feeField) && !hasLeft(pr.known.Accept, aboutFee)
		wasLeftOut := !isOfFee && !mayHaveBeenFree && pr.unused != nil
		switch {
		case kindName.names(c) && c.sorts && c != pr.side:
			namesTrades := slices.ContainsFunc(texts, tradeWord.hasWord)
			for _, text := range texts {
				hasKnownWord := tradeWord.hasWord(text) || neutralWord.hasWord(text) || isFigure(text)
				wasUnasked := !namesTrades && (pr.side != nil || orderTypeWord.hasWord(text))
				if (hasKnownWord || wasUnasked) && !isKindOfTrade(text, namesTrades) && verdictOf(text) == unknown {
					accept(aboutEvents, c.name+"="+text)
				}
			}
		case pr.namesOrderEvents(c) && !pr.unused.Has(c.memoryName()):
			accept(aboutEvents, c.name)
		case plainID.names(c) && c.wasConstant:
			accept(aboutRepeats, c.name)
		case namesCharge(c) && wasLeftOut && !all(texts, isNothing):
			accept(aboutFee, c.name)
			pr.note("the fee lacks %q, as in the earlier files; import all files into a new stream to count it", c.name)
		case slices.ContainsFunc(texts, isContact) && !pr.isMapped(c):
			accept(aboutAccounts, c.name)
		}
	}
}
