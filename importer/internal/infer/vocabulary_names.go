package infer

import (
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/textio"
)

// A name matches by whole words, so Coffee has no fee and Sentiment no time. Signs, digits and capitals divide a name
// into words. Letters that run together, as in ORDERID, are divided only if all of their parts are known words.

var (
	knownWord = oneOf(`(` + strings.Join([]string{currencies, executed, averaged, prices, quantities, amounts, monies,
		times, ids, fees, taxes, charging}, " ") + ` of per in on and utc gmt ms us ns unit share asset coin token base
		quote net gross brutto netto stock spot crypto aktie limit lmt stop trigger strike open close closing entry exit
		mark market index bid ask mid high low last best prev orig original cum leaves remaining ordered settle settlement
		expiry expiration maturity option contract currency ccy rate fx type side buy sell maker taker position pos
		balance account acct client cl ord ib con perm user symbol sym ticker pair isin instrument security product name
		created? updated? block server local event activity report start end sent recv received? unique external parent
		incl excl hash uuid realized realised pnl profit tick force zone)s?`)
	capital = lazyregexp.New(`(\p{Ll})(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll}{2})`)
	letters = lazyregexp.New(`[a-z]+`)
)

// titled returns a column that has only a title, for the patterns of vocabulary.go.
func titled(title string) *column {
	var words []string
	for part := range strings.FieldsFuncSeq(strings.ReplaceAll(textio.Comparable(title), "#", " no "), isGap) {
		if known := splitKnown(withoutAccents(part)); known != nil { // whatever its capitals, as in TimeStamp
			words = append(words, known...)
			continue
		}
		for _, word := range letters.FindAllString(withoutAccents(capital.ReplaceAllString(part, "$1$3 $2$4")), -1) {
			known := splitKnown(word)
			if known == nil {
				known = []string{word}
			}
			words = append(words, known...)
		}
	}
	return &column{title: title, key: fold(title), words: strings.Join(words, "_")}
}

// splitKnown returns the known words that make up a text, or nil. It prefers long words.
func splitKnown(text string) []string {
	const lettersMax = 40
	if len(text) > lettersMax {
		return nil
	}
	upTo := map[int][]string{0: {}} // the words before an offset
	for start := range len(text) {
		for end := start + 1; upTo[start] != nil && end <= len(text); end++ {
			if upTo[end] == nil && knownWord.matches(text[start:end]) {
				upTo[end] = append(slices.Clip(upTo[start]), text[start:end])
			}
		}
	}
	return upTo[len(text)]
}
