package everywhere

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// These types have the fields that the SDKs of exchanges and brokers give to fills and to the updates of orders.

type spotTrade struct {
	ID                             int64
	Symbol                         string
	OrderID, OrderListID           int64
	Price, Quantity, QuoteQuantity string
	Commission, CommissionAsset    string
	Time                           int64
	IsBuyer, IsMaker, IsBestMatch  bool
}

type futuresUpdate struct {
	Symbol, ClientOrderID, Side, Type, TimeInForce       string
	OriginalQty, OriginalPrice, AveragePrice, StopPrice  string
	ExecutionType, Status                                string
	ID                                                   int64
	LastFilledQty, AccumulatedFilledQty, LastFilledPrice string
	CommissionAsset, Commission                          string
	TradeTime, TradeID                                   int64
	BidsNotional, AsksNotional                           string
	IsMaker, IsReduceOnly                                bool
	PositionSide, RealizedPnL                            string
}

type brokerageFill struct {
	EntryID, TradeID, OrderID       string
	TradeTime                       time.Time
	TradeType, Price, Size          string
	Commission, ProductID           string
	SequenceTimestamp               time.Time
	LiquidityIndicator              string
	SizeInQuote                     bool
	UserID, Side, RetailPortfolioID string
}

type historyTrade struct {
	TransactionID, PostxID, AssetPair string
	Time                              float64
	Type, OrderType                   string
	Price, Cost, Fee, Volume, Margin  float64
	Misc                              string
}

type swapFill struct {
	InstType, InstID, TradeID, OrdID, ClOrdID, BillID, Tag string
	FillPx, FillSz, Side, PosSide, ExecType, FeeCcy, Fee   string
	Ts                                                     string
}

type unifiedExecution struct {
	Symbol, OrderID, OrderLinkID, Side, OrderPrice, OrderQty, LeavesQty string
	OrderType, StopOrderType, ExecFee, ExecID, ExecPrice, ExecQty       string
	ExecType, ExecValue, ExecTime                                       string
	IsMaker                                                             bool
	FeeRate, MarkPrice, IndexPrice, ClosedSize                          string
}

type gatewayContract struct {
	ConID                               int64
	Symbol, SecType, Exchange, Currency string
}

type gatewayExecution struct {
	ExecID                             string
	Time                               time.Time
	AcctNumber, Exchange, Side         string
	Shares, Price                      float64
	PermID, ClientID, OrderID          int64
	CumQty, AvgPrice                   float64
	OrderRef, ModelCode, LastLiquidity string
}

type gatewayDetails struct {
	Contract  gatewayContract
	Execution gatewayExecution
}

type equityTrade struct {
	AveragePrice, Quantity                   float64
	TradeID, Product                         string
	FillTimestamp, ExchangeTimestamp         time.Time
	ExchangeOrderID, OrderID                 string
	TransactionType, TradingSymbol, Exchange string
	InstrumentToken                          uint32
}

type optionsTrade struct {
	TradeSeq                             int64
	TradeID                              string
	Timestamp                            int64
	State                                string
	Price, MarkPrice, IndexPrice, Amount float64
	OrderType, OrderID, Liquidity        string
	InstrumentName, FeeCurrency          string
	Fee                                  float64
	Direction                            string
}

type chainFill struct {
	Coin, Px, Sz, Side                  string
	Time                                int64
	StartPosition, Dir, ClosedPnl, Hash string
	Oid                                 int64
	Crossed                             bool
	Fee                                 string
	Tid                                 int64
}

type accountActivity struct {
	ID, ActivityType              string
	TransactionTime               time.Time
	Type                          string
	Price, Qty, LeavesQty, CumQty json.Number
	Side, Symbol                  string
	OrderID, OrderStatus          string
}

type averagedFill struct {
	Time                             time.Time
	Symbol, Side, Quantity, AvgPrice string
}

type dealtFill struct {
	Time                                        time.Time
	Symbol, Side, Quantity, DealPrice, AvgPrice string
}

// An answer is what the author of a type does about one request of the advice.
type answer struct {
	request       string // a regular expression for the request
	field, option string // the option is added to the field's tag
	holds         string
	hasNoAccount  bool
}

var (
	noAccount = answer{request: `role=account.*"account": ""`, hasNoAccount: true}
	allFills  = answer{request: `Holds "fills"`, holds: schema.HoldsFills}
)

func giveRole(role, field string) answer {
	return answer{request: "No field has role=" + role + ".* It may be .*" + field, field: field, option: ",role=" + role}
}

// followAdvice follows the advice for T, and appends a purchase of 100 at 10 and a sale of 30 at 12. record returns the
// records of one of those fills, whose number is 1 or 2.
func followAdvice[T any](t *testing.T, record func(f venueFill) []T, answers ...answer) {
	t.Helper()
	db, _ := notingStore(t)
	_, err := store.Ensure[T](t.Context(), db, "s", store.Config{})
	if err == nil {
		t.Skip("an earlier run in this process has registered the type")
	}
	advice := err.Error()
	t.Log(advice)
	tags, meanings := advisedTags(advice), new(schema.Meanings).Clone()
	for _, a := range answers {
		if !regexp.MustCompile(a.request).MatchString(advice) {
			t.Errorf("the advice lacks %s", a.request)
		}
		if a.field != "" {
			tags[a.field] += a.option
		}
		if a.hasNoAccount {
			meanings.Roles["account"] = ""
		}
		meanings.Holds += a.holds
	}
	check(t, store.Register[T](tags))
	fills, err := store.Ensure[T](t.Context(), db, "s", store.Config{Capacity: 16, Meanings: meanings})
	check(t, err)
	at := time.Date(2026, 10, 12, 14, 30, 0, 0, time.UTC)
	_, err = fills.Append(t.Context(), slices.Concat(
		record(venueFill{1, "1", at, "BUY", "10", "100", 10, 100}),
		record(venueFill{2, "2", at.Add(time.Minute), "SELL", "12", "30", 12, 30})))
	check(t, err)
	type position struct {
		Sym                string
		Quantity, Realised float64
	}
	got, err := store.Query[position](t.Context(), fills.Stream(), "positions", nil)
	if want := []position{{"ACME", 70, 60}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the positions are %v (%v), want %v", got, err, want)
	}
}

// A venueFill has one fill in the forms that the types need.
type venueFill struct {
	number        int64
	id            string
	at            time.Time
	side, px, qty string
	price, size   float64
}

func TestAdviceLeadsToThePositionOfAnExchangesType(t *testing.T) {
	t.Run("spot", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []spotTrade {
			return []spotTrade{{ID: f.number, Symbol: "ACME", OrderID: f.number, OrderListID: -1, Price: f.px,
				Quantity: f.qty, Commission: "0.01", CommissionAsset: "USD", Time: f.at.UnixMilli(), IsBuyer: f.number == 1}}
		}, allFills, noAccount, answer{request: `role=account. It may be ID or OrderListID\.`})
	})
	t.Run("futures", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []futuresUpdate {
			placed := futuresUpdate{Symbol: "ACME", ClientOrderID: "c" + f.id, Side: f.side, Type: "LIMIT",
				TimeInForce: "GTC", OriginalQty: f.qty, OriginalPrice: "11", AveragePrice: "0", StopPrice: "0",
				ExecutionType: "NEW", Status: "NEW", ID: f.number, LastFilledQty: "0", AccumulatedFilledQty: "0",
				LastFilledPrice: "0", TradeTime: f.at.UnixMilli()}
			filled := placed
			filled.ExecutionType, filled.Status, filled.TradeID = "TRADE", "FILLED", f.number
			filled.LastFilledQty, filled.AccumulatedFilledQty, filled.LastFilledPrice = f.qty, f.qty, f.px
			return []futuresUpdate{placed, filled}
		}, noAccount, answer{request: "add role=filled", field: "AccumulatedFilledQty", option: ",role=filled"})
	})
	t.Run("history", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []historyTrade {
			return []historyTrade{{TransactionID: f.id, AssetPair: "ACME", Time: float64(f.at.Unix()),
				Type: strings.ToLower(f.side), OrderType: "limit", Price: f.price, Fee: 0.01, Volume: f.size}}
		}, giveRole("side", "Type"), noAccount)
	})
	t.Run("swap", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []swapFill {
			return []swapFill{{InstType: "SWAP", InstID: "ACME", TradeID: f.id, OrdID: f.id, BillID: f.id, FillPx: f.px,
				FillSz: f.qty, Side: f.side, PosSide: "net", ExecType: "T", FeeCcy: "USD", Fee: "-0.01",
				Ts: "179181540000" + f.id}}
		}, noAccount, allFills)
	})
	t.Run("unified", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []unifiedExecution {
			return []unifiedExecution{{Symbol: "ACME", OrderID: f.id, Side: f.side, OrderPrice: "11", OrderQty: "200",
				LeavesQty: "100", OrderType: "Limit", ExecFee: "0.01", ExecID: f.id, ExecPrice: f.px, ExecQty: f.qty,
				ExecType: "Trade", ExecTime: "179181540000" + f.id}}
		}, allFills, noAccount, answer{request: `"ExecFee": "exec_fee`})
	})
	t.Run("options", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []optionsTrade {
			return []optionsTrade{{TradeSeq: f.number, TradeID: f.id, Timestamp: f.at.UnixMilli(), State: "open",
				Price: f.price, MarkPrice: 11, Amount: f.size, OrderType: "limit", OrderID: f.id, InstrumentName: "ACME",
				Direction: f.side}}
		}, allFills, noAccount)
	})
	t.Run("chain", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []chainFill {
			return []chainFill{{Coin: "ACME", Px: f.px, Sz: f.qty, Side: []string{1: "B", 2: "A"}[f.number],
				Time: f.at.UnixMilli(), Dir: "Open Long", Hash: "0x" + f.id, Oid: f.number, Fee: "0.01", Tid: f.number}}
		}, allFills, noAccount, answer{request: "as in buy=B,sell=A", field: "Side", option: ",buy=B,sell=A"})
	})
}

func TestAdviceLeadsToThePositionOfABrokersType(t *testing.T) {
	t.Run("brokerage", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []brokerageFill {
			return []brokerageFill{{EntryID: f.id, TradeID: f.id, OrderID: f.id, TradeTime: f.at, TradeType: "FILL",
				Price: f.px, Size: f.qty, Commission: "0.01", ProductID: "ACME", UserID: "alice", Side: f.side}}
		})
	})
	t.Run("gateway", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []gatewayDetails {
			return []gatewayDetails{{gatewayContract{Symbol: "ACME", SecType: "STK"}, gatewayExecution{ExecID: f.id,
				Time: f.at, AcctNumber: "U1", Side: []string{1: "BOT", 2: "SLD"}[f.number], Shares: f.size,
				Price: f.price, OrderID: f.number, CumQty: f.size, AvgPrice: 11}}}
		}, giveRole("quantity", "Execution.Shares"), giveRole("account", "Execution.AcctNumber"))
	})
	t.Run("equity", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []equityTrade {
			return []equityTrade{{AveragePrice: f.price, Quantity: f.size, TradeID: f.id, Product: "CNC",
				FillTimestamp: f.at, OrderID: f.id, TransactionType: f.side, TradingSymbol: "ACME", Exchange: "NSE"}}
		}, noAccount)
	})
	t.Run("activity", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []accountActivity {
			return []accountActivity{{ID: f.id, ActivityType: "FILL", TransactionTime: f.at, Type: "partial_fill",
				Price: json.Number(f.px), Qty: json.Number(f.qty), LeavesQty: "5", CumQty: "195", Side: f.side,
				Symbol: "ACME", OrderID: f.id, OrderStatus: "partially_filled"}}
		}, allFills, noAccount)
	})
	t.Run("only an average", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []averagedFill {
			return []averagedFill{{f.at, "ACME", f.side, f.qty, f.px}}
		}, giveRole("price", "AvgPrice"))
	})
	t.Run("an average beside a price", func(t *testing.T) {
		followAdvice(t, func(f venueFill) []dealtFill {
			return []dealtFill{{f.at, "ACME", f.side, f.qty, f.px, "10.33333333333333333333"}}
		}, giveRole("price", "DealPrice"), answer{request: `"AvgPrice": "avg_price,char40"`})
	})
}
