package structs

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"example.com/ledger/schema"
)

func TestSnakeCase(t *testing.T) {
	for name, want := range map[string]string{
		"TS": "ts", "VenueTS": "venue_ts", "ClOrdID": "cl_ord_id", "HTTPCode": "http_code", "VWAP": "vwap",
		"NumIDs": "num_ids", "IDsSeen": "ids_seen", "FXUser": "fx_user", "Px2": "px2", "Leg2Px": "leg2_px",
		"Bid_Px": "bid_px", "IsOpen": "is_open",
	} {
		if got := snakeCase(name); got != want {
			t.Errorf("%s becomes %s, want %s", name, got, want)
		}
	}
}

func TestTagWithoutAName(t *testing.T) {
	text, number := reflect.TypeFor[string](), reflect.TypeFor[int64]()
	derive := func(typ reflect.Type, tag string) error {
		s, err := Of(reflect.StructOf([]reflect.StructField{{Name: "TS", Type: number},
			{Name: "Value", Type: typ, Tag: reflect.StructTag(fmt.Sprintf("ledger:%q", tag))}}))
		if err == nil {
			_, err = s.Schema()
		}
		return err
	}
	for tag, typ := range map[string]reflect.Type{
		"char24": text, "dict": text, "dict=u16": text, "uuid": reflect.TypeFor[[16]byte](), "scale=2,i32": number,
	} {
		err := derive(typ, tag)
		if !errors.Is(err, schema.ErrSchema) || !strings.Contains(err.Error(), `ledger:",`+tag+`"`) {
			t.Errorf("%s: %v", tag, err)
		}
		if err := derive(typ, ","+tag); err != nil {
			t.Errorf("the remedy for %s: %v", tag, err)
		}
	}
	if err := derive(number, "uuid"); err != nil {
		t.Errorf("a number that is named uuid: %v", err)
	}
}

func TestTypesOfOtherSystems(t *testing.T) {
	for _, test := range []struct {
		typ             reflect.Type
		option, instead string
	}{
		{reflect.TypeFor[float64](), "float", "scale=4"},
		{reflect.TypeFor[string](), "string", "dict"},
	} {
		tagged := func(option string) error {
			tag := reflect.StructTag(`ledger:"v,` + option + `"`)
			_, err := Of(reflect.StructOf([]reflect.StructField{{Name: "V", Type: test.typ, Tag: tag}}))
			return err
		}
		if err := tagged(test.option); err == nil || !strings.Contains(err.Error(), "write "+test.instead+" for") {
			t.Errorf("%s: got %v, want the remedy %s", test.option, err, test.instead)
		}
		if err := tagged(test.instead); err != nil {
			t.Errorf("the remedy %s: %v", test.instead, err)
		}
	}
}
