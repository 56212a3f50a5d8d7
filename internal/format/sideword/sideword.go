// Package sideword has the one list of the plain words for sides. Input, filters and queries all read it. A reader of
// files may add words that only files have.
package sideword

// The words, in lower case. "long" is none: it names a position, which a purchase opens and a sale closes.
var (
	Buy  = []string{"buy", "b", "bid", "bot", "bought", "cover", "buy to cover", "buy to open", "buy to close"}
	Sell = []string{"sell", "s", "ask", "offer", "sld", "sold", "short", "ss", "sell short", "short sell",
		"sell short exempt", "sell to open", "sell to close"}
)
