package structs

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestAdviceKeepsWhatATagSaysOfValues(t *testing.T) {
	type fill struct {
		TS     time.Time
		Limit  *float64 `ledger:"limit,scale=2,round,role=price"`
		Cents  *int32   `ledger:"cents,scale=2"`
		Sent   int64    `ledger:"sent,unit=ms"`
		Taken  float64  `ledger:"taken,unit=s,round"`
		Bought *uint8   `ledger:"side,buy=2,sell=1"`
	}
	want := []string{"limit,scale=2,round,role=price,null=min", "cents,scale=2,null=min", "sent_ts,unit=ms",
		"taken_ts,unit=s,round", "side,buy=2,sell=1,null=255"}
	_, err := OfRecord(reflect.TypeFor[fill]())
	if err == nil {
		t.Fatal("the type is accepted")
	}
	fields := []reflect.StructField{reflect.TypeFor[fill]().Field(0)}
	for i, tag := range want {
		f := reflect.TypeFor[fill]().Field(i + 1)
		f.Tag = reflect.StructTag(`ledger:"` + tag + `"`)
		if !strings.Contains(err.Error(), `"`+tag+`"`) {
			t.Errorf("the advice lacks %s:\n%v", f.Tag, err)
		}
		fields = append(fields, f)
	}
	if _, err := OfRecord(reflect.StructOf(fields)); err != nil {
		t.Errorf("with the advice: %v", err)
	}
}
