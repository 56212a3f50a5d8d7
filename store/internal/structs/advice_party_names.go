package structs

import (
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// A partyWording is the two words by which the names of a trade's parties differ.
type partyWording struct {
	first, second string
	isFirstBuyer  bool
	needsOwner    bool // the words name no party by themselves: bid is a price, and buy_id an order
}

var partyWordings = []partyWording{
	{"buyer", "seller", true, false}, {"taker", "maker", false, false},
	{"aggressor", "passive", false, false}, {"aggressor", "resting", false, false},
	{"buy", "sell", true, true}, {"buying", "selling", true, true}, {"buyside", "sellside", true, true},
	{"bid", "ask", true, true}, {"bid", "offer", true, true}, {"long", "short", true, true},
	{"active", "passive", false, true}, {"incoming", "resting", false, true},
}

// Beside such a word, the name of an account may have an owner and then a label, as buy_member_code does. They prove
// no account: taker_id may be an order.
var (
	ownerWords = []string{"account", "acct", "acc", "subaccount", "user", "uid", "trader", "owner", "customer", "client",
		"member", "firm", "participant", "party", "wallet", "address", "addr"}
	labelWords = []string{"", "id", "name", "code", "no", "num", "number", "key", "pubkey", "uuid"}
)

// counterpart returns the name of the second party's account, if name may be that of the first. Both are folded.
func (w partyWording) counterpart(name string) (string, bool) {
	before, after, found := strings.Cut(name, w.first)
	if !found {
		return "", false
	}
	rest := before + after
	hasOwner := slices.ContainsFunc(ownerWords, func(owner string) bool {
		label, isOwner := strings.CutPrefix(rest, owner)
		return isOwner && slices.Contains(labelWords, label)
	})
	isBare := before == "" && !w.needsOwner && slices.Contains(labelWords, after)
	return before + w.second + after, hasOwner || isBare
}

// possibleParties returns two of some names that may be those of a trade's accounts, or nothing.
func possibleParties(names []string) roles.Parties {
	for _, w := range partyWordings {
		for _, first := range names {
			other, isParty := w.counterpart(roles.Fold(first))
			if !isParty {
				continue
			}
			if at := slices.IndexFunc(names, func(name string) bool { return roles.Fold(name) == other }); at >= 0 {
				return roles.Parties{First: first, Second: names[at], IsFirstBuyer: w.isFirstBuyer}
			}
		}
	}
	return roles.Parties{}
}
