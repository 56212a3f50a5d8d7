package structs

import (
	"testing"

	"example.com/ledger/internal/format/roles"
)

func TestPossibleParties(t *testing.T) {
	for _, c := range []struct {
		first, second string
		isFirstBuyer  bool
	}{
		{"buyer_name", "seller_name", true}, {"buyer_code", "seller_code", true}, {"BuyClientID", "SellClientID", true},
		{"buy_member_code", "sell_member_code", true}, {"bid_account", "offer_account", true},
		{"long_account", "short_account", true}, {"account_buy", "account_sell", true},
		{"buy_side_firm", "sell_side_firm", true}, {"taker_id", "maker_id", false}, {"taker_acc", "maker_acc", false},
	} {
		want := roles.Parties{First: c.first, Second: c.second, IsFirstBuyer: c.isFirstBuyer}
		if got := possibleParties([]string{"px", want.Second, want.First}); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	for _, names := range [][]string{
		{"bid", "ask"}, {"buy_id", "sell_id"}, {"taker_fee", "maker_fee"}, {"buy_currency", "sell_currency"},
		{"buyer_order_id", "seller_order_id"}, {"long_name", "short_name"}, {"buy_client", "sell_member"},
	} {
		if got := possibleParties(names); got != (roles.Parties{}) {
			t.Errorf("%v: got %v", names, got)
		}
	}
}
