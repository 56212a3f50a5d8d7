// Package sideword has the one list of the plain words for sides. Input, filters and queries all read it. A reader of
// files may add words that only files have.
package sideword

// The words, in lower case. "long" is none: it names a position, which a purchase opens and a sale closes.
var (
	Buy  = append([]string{"buy", "b", "bid", "bot", "bought"}, QualifiedBuy...)
	Sell = append([]string{"sell", "s", "ask", "offer", "sld", "sold"}, QualifiedSell...)
)

// The words that also say whether the trade opens or closes a position.
var (
	QualifiedBuy  = []string{"cover", "buy to cover", "buy to open", "buy to close"}
	QualifiedSell = []string{"short", "ss", "sell short", "short sell", "sell short exempt", "sell to open",
		"sell to close"}
)
