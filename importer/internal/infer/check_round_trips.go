package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// doubtRoundTrips finds rows with a second price that is that of their other leg. It returns the columns of that leg.
func (ck *checker) doubtRoundTrips() []*column {
	times := where(ck.dropped, ck.holdsSecondTimes)
	prices := where(ck.dropped, func(c *column) bool { return ck.holdsOtherLeg(c, times) })
	if len(prices) == 0 {
		return nil
	}
	price := prices[0]
	isOtherLeg := ck.given.Again && ck.recalled && !ck.asBefore // the user follows the advice below
	if isOtherLeg || ck.isAccepted(aboutPrice, price.name) || ck.isAccepted(aboutLeg, price.name) {
		return slices.Concat(prices, times)
	}
	again := []string{"--again", "--map", ck.field(roles.Price) + "=" + price.name}
	if len(times) > 0 {
		word, _, _ := strings.Cut(price.words, "_") // "Sale Date" belongs to "Sale Price"
		time := append(where(times, func(c *column) bool { return strings.HasPrefix(c.words, word+"_") }), times...)[0]
		again = append(again, "--time-column", time.name)
	}
	again = append(again, ck.otherSides()...)
	leg := with("store this leg now, and the other by a second import", "--accept", aboutLeg+"="+price.name)
	leg.After = []string{ck.importCommand(again)}
	ck.doubt(aboutPrice, price.name, fmt.Sprintf("each row may be a round trip, whose other leg has its price in %q",
		price.name), "store each row as a single trade", leg)
	return slices.Concat(prices, times)
}

// otherSides returns the flag that gives each row the opposite side.
func (ck *checker) otherSides() []string {
	field := ck.field(roles.Side)
	if ck.side != nil {
		var pairs []string
		for _, word := range ck.side.valuesIn(ck.trades()) {
			pairs = append(pairs, word+"="+cmp.Or(map[verdict]string{buy: "sell", sell: "buy"}[ck.sideWords[word]], "SIDE"))
		}
		return []string{"--map", field + "=" + ck.side.name + ":{" + strings.Join(pairs, ",") + "}"}
	}
	return []string{"--set", field + "=SIDE"}
}

// holdsOtherLeg reports whether a column has the price at which each row was closed. The names say so, or a profit
// proves it. A second price alone may be a signal, a limit, a mark or the closing price of the day.
func (ck *checker) holdsOtherLeg(c *column, times []*column) bool {
	differs := ck.anyRecord(func(r *row) bool {
		price := math.Abs(ck.approximate(r, c))
		return price != 0 && price != ck.unitPrice(r)
	})
	if !differs || money.names(c) || fee.names(c) || c == ck.amount {
		return false
	}
	isNear := most(ck.records, func(r *row) bool {
		ratio := ck.approximate(r, c) / ck.approximate(r, ck.px)
		return ratio > 0.5 && ratio < 2
	})
	isPrice := (anyPrice.names(c) && !exchangeRate.names(c)) || (isNear && c.isUnknown())
	isClosed := slices.ContainsFunc(times, closing.names)
	switch {
	case !isPrice:
		return false
	case ck.isAccepted(aboutPrice, c.name), otherLeg.names(c), closing.names(ck.px) && anyPrice.names(c):
		return true
	case closing.names(c):
		return otherPrice.names(ck.px) || isClosed
	case otherPrice.names(c), ck.hasFillPrice() && ck.listsOrders():
		return false
	}
	isProfit := func(gain *column) bool { return profit.names(gain) && ck.isProfitBetween(gain, c) }
	return (isClosed && c.key == ck.px.key) || (len(times) > 0 && slices.ContainsFunc(ck.dropped, isProfit))
}

// isProfitBetween reports whether a column is the quantity times the difference between the price and another one.
func (ck *checker) isProfitBetween(result, price *column) bool {
	return most(ck.records, func(r *row) bool {
		gain := math.Abs((ck.approximate(r, price) - ck.approximate(r, ck.px)) * ck.approximate(r, ck.qty))
		hasPrice := ck.approximate(r, price) != 0 // without one, the gain would be the amount of the trade
		return hasPrice && math.Abs(math.Abs(ck.approximate(r, result))-gain) < withFees*gain
	})
}

// holdsSecondTimes reports whether a column has times that are neither a part of ts nor those of a settlement.
// They may equal ts, as the two dates of a day trade do.
func (ck *checker) holdsSecondTimes(c *column) bool {
	isTime := ck.holdsTimes(c)
	return !otherTime.names(c) && !ofJournal.names(c) && most(ck.records, func(r *row) bool {
		text, own := r.cell(c), r.cell(ck.times.date)+" "+r.cell(ck.time)
		looksLikeTime := isTime || writtenDate.MatchString(text) || timeOfDay.MatchString(text)
		return looksLikeTime && (text == r.cell(ck.time) || !strings.Contains(own, text))
	})
}
