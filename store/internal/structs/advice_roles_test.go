package structs

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

type brokerOrder struct {
	ID, ClientTicketID                                       string
	CreatedAt, UpdatedAt, SentAt, DoneAt, LapsedAt, PulledAt time.Time
	Symbol, Route, Type, Side, TimeInForce, Status           string
	Qty, FilledQty, StopPrice, LimitPrice                    float64
}

type brokerUpdate struct {
	At                          time.Time
	Event, EventID, ExecutionID string
	Order                       brokerOrder
	LatestPrice, LatestVolume   float64
}

type oddFill struct {
	Time                  time.Time
	Coin, Way, Desk       string
	DealPrice, LimitPrice string
	Lots                  float64
}

func adviceFor[T any](t *testing.T) string {
	t.Helper()
	_, err := OfRecord(reflect.TypeFor[T]())
	if err == nil {
		t.Fatal("the type is accepted")
	}
	return err.Error()
}

func wantAdvice(t *testing.T, advice string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(advice, part) {
			t.Errorf("the advice lacks %s", part)
		}
	}
	if t.Failed() {
		t.Log(advice)
	}
}

func TestAdviceGivesThePlacesToFieldsThatMayHaveARole(t *testing.T) {
	wantAdvice(t, adviceFor[brokerUpdate](t), `role=symbol"`, `"LatestPrice": "last_px,scale=`,
		`"LatestVolume": "last_qty,scale=`, `role=filled"`, `"Order.SentAt": "-"`, `"Event": "event,dict"`,
		"No field has role=account")
}

func TestAdviceNamesTheOpenRoles(t *testing.T) {
	wantAdvice(t, adviceFor[oddFill](t), "No field has role=quantity", "It may be Lots.",
		"No field has role=side. It may be Way or Desk.", "No field has role=account. It may be Way or Desk.")
}
