package structs

import (
	"encoding/hex"
	"reflect"
	"strings"
	"testing"
	"time"
)

type userID [16]byte

func (u userID) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, u[:]), nil }

func (u *userID) UnmarshalText(text []byte) error {
	_, err := hex.Decode(u[:], text)
	return err
}

func TestAdviceNamesTheParties(t *testing.T) {
	type terms struct {
		Time       time.Time
		Price, Qty string
	}
	for _, c := range []struct {
		record     any
		has, lacks string
	}{
		{record: struct {
			terms
			BuyerID, SellerID string
			BuyerIsMaker      bool
		}{}, has: `buyer_id,dict,role=buyer" seller_id,dict,role=seller" "side,buy=false,sell=true"`},
		{record: struct {
			terms
			Taker, Maker, TakerOrder, MakerOrder string
			TakerBuys                            bool
		}{}, has: `"taker,dict,role=taker_acct" "maker,dict,role=maker_acct" "maker_order,char64" buy=true,sell=false`},
		{record: struct {
			terms
			TakerID, MakerID, MakerSide string
		}{}, has: `role=taker_order maker_side,dict,role=side"`, lacks: "role=taker_acct"},
		{record: struct {
			terms
			BidUser, AskUser userID
		}{}, has: `"bid_user,dict,role=buyer" "ask_user,dict,role=seller"`},
		{record: struct {
			terms
			AggressorAccount, PassiveAccount uint32
		}{}, has: `"aggressor_account,role=taker_acct" "passive_account,role=maker_acct"`},
		{record: struct {
			terms
			BuyerName, SellerName, Side, UserID string
		}{}, has: `"buyer_name,dict,role=buyer"`, lacks: "role=account"},
		{record: struct {
			terms
			Owner string
			IsAsk bool
		}{}, has: `"owner,dict,role=account" "side,buy=false,sell=true"`},
		{record: struct {
			terms
			Buyer, Seller, Maker bool
		}{}, lacks: "role=buyer"},
		{record: struct {
			terms
			Account, Buyer, Seller string
		}{}, lacks: "role=buyer"},
	} {
		_, err := OfRecord(reflect.TypeOf(c.record))
		if err == nil {
			t.Fatalf("%T is accepted", c.record)
		}
		for tag := range strings.FieldsSeq(c.has) {
			if !strings.Contains(err.Error(), tag) {
				t.Errorf("the advice lacks %s:\n%v", tag, err)
			}
		}
		if c.lacks != "" && strings.Contains(err.Error(), c.lacks) {
			t.Errorf("the advice has %s:\n%v", c.lacks, err)
		}
	}
}
