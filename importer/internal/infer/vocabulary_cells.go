package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/shapes"
)

// These functions say what the words of a cell mean.

// A verdict is what the text in the column of sides says about its row.
type verdict string

const (
	unknown verdict = ""
	buy     verdict = "buy"
	sell    verdict = "sell"
	noSide  verdict = "none"
	noTrade verdict = "no trade"
)

func (v verdict) isSide() bool { return v != unknown && v != noTrade }

// phrases name a side only as a whole. "Long" alone names a position.
var phrases = map[string]verdict{"openlong": buy, "closeshort": buy, "openshort": sell, "closelong": sell,
	"reinvestshares": buy, "shortcover": buy, "bc": buy}

func verdictOf(text string) verdict {
	if code, ok := shapes.ParseCode(roles.Side, strings.TrimSpace(text)); ok && shapes.Side(code) != shapes.NoSide {
		return verdict(shapes.Side(code).String())
	}
	if v, ok := phrases[fold(text)]; ok {
		return v
	}
	// A sentence begins with what happened, and may continue with any name, such as "Best Buy" or "Total Market".
	words := strings.Fields(text)
	if len(words) > 1 && strings.EqualFold(words[0], "you") {
		words = words[1:]
	}
	if len(words) == 0 || revokes(words) {
		return unknown
	}
	start := strings.Join(words[:min(len(words), 3)], " ")
	if buyWord.hasWord(words[0]) || sellWord.hasWord(words[0]) {
		start = words[0]
	}
	buys, sells, isOther := buyWord.hasWord(start), sellWord.hasWord(start), otherWord.hasWord(start)
	switch {
	case fold(words[0]) == "reinvestment":
		return buy
	case start != words[0] && doubtfulWord.hasWord(text):
		return unknown
	case isOther && !buys && !sells:
		return noTrade
	case isOther, buys == sells:
		return unknown
	case buys:
		return buy
	}
	return sell
}

// revokes reports whether some words deny that their row is a trade, as "Buy order placed" and "Purchase fee" do.
func revokes(words []string) bool {
	hasSide := buyWord.hasWord(words[0]) || sellWord.hasWord(words[0])
	rest := where(words[1:], func(word string) bool { return fold(word) != "order" })
	hasSuffix := hasSide && len(rest) == 1 && (sideSuffix.hasWord(rest[0]) || hasFailed(rest[0]))
	return hasSuffix || slices.ContainsFunc(words, revokingWord.hasWord)
}

// isSideCell is false of a long sentence, which may have any word.
func isSideCell(cell string) bool {
	const wordMax = 24
	return len(cell) <= wordMax && verdictOf(cell).isSide()
}

func isDone(text string) bool { return doneEvent.matches(fold(text)) }

func isOrderEvent(text string) bool { return orderEvent.matches(fold(text)) }

// isKindOfTrade reports whether each word of a kind is known to describe a trade. If the column has a word for fills,
// then a type of order, such as Limit, may be that of an order which was only placed.
func isKindOfTrade(text string, namesTrades bool) bool {
	isTrade := tradeWord.hasWord(text)
	return isDone(text) || all(wordsOf(wordStart.ReplaceAllString(text, "$1 $2")), func(word string) bool {
		if orderTypeWord.matches(word) {
			return isTrade || !namesTrades
		}
		return tradeWord.matches(word) || neutralWord.matches(word) || (isTrade && besideTrade.matches(word))
	})
}

func isHoldingEvent(text string) bool { return holdingEvent.matches(fold(text)) }

// hasFailed is true of "Cancelled by user", but not of "Good till cancelled".
func hasFailed(text string) bool {
	words := wordsOf(text)
	if len(words) > 1 && (words[0] == "order" || words[0] == "trade") {
		words = words[1:]
	}
	return len(words) > 0 && failedEvent.matches(words[0])
}

// namesFailure is hasFailed for a doubt, which can afford more: "User cancelled", and VOID.
func namesFailure(text string) bool {
	if !isWord(text) {
		return false
	}
	words := wordsOf(text)
	isCode := len(text) > 2 && doubtfulWord.matches(fold(text)) && !strings.HasPrefix(fold(text), "reinvest")
	return isCode || hasFailed(text) || (len(words) == 2 && failedEvent.matches(words[1]))
}

// isNeverOfTrade is false of a word such as Open or Dividend, which may describe a trade's settlement or strategy.
func isNeverOfTrade(text string) bool {
	return hasFailed(text) || isOrderEvent(text) || strings.HasPrefix(fold(text), "funding")
}

// isOnlyOther is true of "Funding fee", but not of "Fixed income" or "Pending settlement", which may describe a trade.
func isOnlyOther(text string) bool {
	isUnknown := func(word string) bool {
		return !otherWord.matches(word) && !neutralWord.matches(word) && !isFigure(word)
	}
	if otherWord.matches(fold(text)) {
		return true
	}
	return otherWord.hasWord(text) && !slices.ContainsFunc(wordsOf(text), isUnknown)
}

func isSentence(text string) bool {
	const wordsMax = 4
	return !fitsFilter(text) || len(strings.Fields(text)) > wordsMax
}

// legOf returns long or short for a text such as "Open Long", or "".
func legOf(text string) string {
	return map[string]string{"long": "long", "openlong": "long", "closelong": "long",
		"short": "short", "openshort": "short", "closeshort": "short"}[fold(text)]
}

// isID is false of what a file writes for a row without an ID.
func isID(cell string) bool {
	const longestPlaceholder = len("null")
	return len(cell) > longestPlaceholder || !placeholder.matches(strings.Trim(fold(cell), "0"))
}

func fitsString(texts []string) bool {
	const textMax = 256
	return !slices.ContainsFunc(texts, func(text string) bool {
		return len(text) > textMax || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl)
	})
}

// idKind returns a kind with room for longer IDs, or "" if the texts are too long or a spreadsheet has rounded them.
func idKind(texts []string) string {
	const least, most, word = 24, 64, 8
	longest := 0
	for _, text := range texts {
		if len(text) > most || values.IsAbbreviated(text) {
			return ""
		}
		longest = max(longest, len(text))
	}
	return fmt.Sprint("char", min(most, max(least, (longest+2*word-1)/word*word)))
}

var (
	midnight    = lazyregexp.New(`[ T]0?0:00`)
	writtenDate = lazyregexp.New(`^\d{1,4}[-/. ](\d\d?|[A-Za-z]{3})[-/. ]\d{2,4}`)
)

var (
	timeOfDay = lazyregexp.New(`(?i)^([01]?\d|2[0-3])(:[0-5]\d|h[0-5]\d|\.[0-5]\d\.[0-5]\d)` +
		`[\d:.,]*\s*[\pL. ]{0,5}$`)
	clockInDigit = lazyregexp.New(`^([01]?\d|2[0-3])\.?[0-5]\d([0-5]\d\d*)?$`)
)
