// Package roles finds the field that holds a price, a symbol or the like, whatever its owner has called it. Trading
// queries, the web view and imports all ask here, so that they agree.
package roles

import (
	"slices"
	"strings"
	"sync"
	"unicode"
)

// The roles. Each is its standard name, which the field has in package shapes.
const (
	Price    = "px"
	Quantity = "qty"
	Symbol   = "sym"
	Account  = "account"
	Side     = "side"
	Order    = "order"
	Trade    = "trade"
	Exec     = "exec"
	Client   = "client"
	Prior    = "prior"
	Kind     = "kind"
)

// The roles in a stream of orders' states. No shape has them.
const (
	Status        = "status"
	Filled        = "filled" // the cumulative quantity
	Leaves        = "leaves"
	OrderPrice    = "order_price" // where the price is that of a fill
	OrderQuantity = "order_quantity"
)

// usualNames has the names of each role, first the one that messages use. A name that often means something else, such
// as amount, type, id or limit_price, does not belong here.
var usualNames = map[string][]string{
	Price: {"price", "px", "prc", "fill_price", "fill_px", "filled_price", "trade_price", "trade_px", "exec_price",
		"exec_px", "execution_price", "executed_price", "last_price", "last_px", "unit_price"},
	Quantity: {"quantity", "qty", "size", "sz", "shares", "volume", "vol", "units", "contracts", "fill_qty",
		"fill_quantity", "fill_size", "filled_qty", "filled_quantity", "trade_qty", "trade_quantity", "trade_size",
		"exec_qty", "executed_qty", "executed_quantity", "last_qty", "last_shares", "last_size"},
	Symbol: {"symbol", "sym", "symbol_id", "ticker", "instrument", "instrument_id", "instrument_name", "inst_id",
		"security", "security_id", "product", "product_id", "contract", "pair", "currency_pair", "stock"},
	Account: {"account", "acct", "account_id", "acct_id", "account_name", "account_number", "account_no", "portfolio"},
	Side:    {"side", "buy_sell", "direction", "order_side", "trade_side", "taker_side", "aggressor_side"},
	Order:   {"order", "order_id", "ord_id", "oid", "order_number", "order_no", "order_ref"},
	Trade:   {"trade", "trade_id", "trade_number", "trade_no", "fill_id", "match_id"},
	Exec:    {"exec", "exec_id", "execution_id"},
	Client:  {"client", "client_order_id", "cl_ord_id", "client_oid", "cloid"},
	Prior:   {"prior", "prior_order_id", "orig_order_id", "orig_cl_ord_id"},
	Kind:    {"kind"},

	TimeInForce: {"tif", "time_in_force"},

	Status:        {"status", "order_status", "ord_status", "order_state"},
	Filled:        {"filled", "cum_qty", "cum_quantity", "cumulative_qty", "cumulative_quantity"},
	Leaves:        {"leaves", "leaves_qty", "leaves_quantity", "remaining_qty", "remaining_quantity"},
	OrderPrice:    {"order_price", "order_px"},
	OrderQuantity: {"order_quantity", "order_qty", "orig_qty"},

	Taker:       accountNames("taker_acct", "taker", "aggressor"),
	Maker:       accountNames("maker_acct", "maker", "passive", "resting"),
	Buyer:       append(accountNames("buyer", "buyer", "buy", "bid"), "buyer_id"),
	Seller:      append(accountNames("seller", "seller", "sell", "ask"), "seller_id"),
	TakerOrder:  {"taker_order", "taker_order_id", "aggressor_order_id"},
	MakerOrder:  {"maker_order", "maker_order_id", "passive_order_id", "resting_order_id"},
	BuyerOrder:  {"buyer_order", "buyer_order_id", "buy_order", "buy_order_id", "bid_order_id"},
	SellerOrder: {"seller_order", "seller_order_id", "sell_order", "sell_order_id", "ask_order_id"},
	TakerSeq:    {"taker_seq"},
	MakerSeq:    {"maker_seq"},
}

// accountNames returns a standard name, and the usual names of the account of a party.
func accountNames(standard string, parties ...string) []string {
	names := []string{standard}
	for _, party := range parties {
		for _, noun := range []string{"account", "acct", "user", "trader", "owner", "customer"} {
			names = append(names, party+"_"+noun, party+"_"+noun+"_id")
		}
	}
	return names
}

var byFoldedName = sync.OnceValue(func() map[string]string {
	index := map[string]string{}
	for role, names := range usualNames {
		for _, name := range names {
			index[Fold(name)] = role
		}
	}
	return index
})

// Fold returns the letters and digits of a name in lower case, so that "Fill Price" and fill_price are equal.
func Fold(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// Of returns the role that a field or a file's column with this name usually has, or "". It leaves the roles of a
// trade's parties to OfParty, because one such name alone proves nothing: buyer is often a boolean.
func Of(name string) string {
	if role := byFoldedName()[Fold(name)]; !slices.Contains(partyRoles, role) {
		return role
	}
	return ""
}

// IsOfFill reports whether a name is usual for a part of a fill, and not for the kind or the state of an order.
func IsOfFill(name string) bool {
	return !slices.Contains([]string{"", Kind, Status, Filled, Leaves, OrderPrice, OrderQuantity, TimeInForce},
		Of(name))
}

// Word returns a role as messages name it, such as "price".
func Word(role string) string { return usualNames[role][0] }

// Among returns those of some names that may have a role. Its standard name excludes all others.
func Among(role string, names []string) []string {
	if slices.Contains(names, role) {
		return []string{role}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return byFoldedName()[Fold(name)] != role })
}
