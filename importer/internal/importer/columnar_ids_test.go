package importer

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"example.com/ledger/internal/testkit/arrowparquet"
)

func TestFloatsBecomeIDsOnlyIfExact(t *testing.T) {
	single, double := arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64
	for _, c := range []struct {
		kind   arrow.DataType
		values string
		want   string
		err    error
	}{
		{double, `[9007199254740991, "NaN", null, -5, 0]`, `["9007199254740991" "" "" "-5" "0"]`, nil},
		{single, `[16777215, "NaN"]`, `["16777215" ""]`, nil},
		{single, `[16777217]`, "", errRoundedFloat},
		{double, `[10000000000000000000000001]`, "", errRoundedFloat},
		{double, `["+Inf"]`, "", errRoundedFloat},
		{double, `[1.10]`, "", errFloatID},
	} {
		file := arrowparquet.Write(t, batchOf("id", arrayOf(c.kind, c.values)))
		got, err := importIDs(t, created(t, "id:char32"), Settings{Preset: "parquet"}, string(file))
		if !errors.Is(err, c.err) || !strings.Contains(got, c.want) {
			t.Errorf("%v %s: got %s, %v; want %s, %v", c.kind, c.values, got, err, c.want, c.err)
		}
	}
}

func TestTicksNameTheIDThatPreventsThem(t *testing.T) {
	s := Settings{Ticks: []string{"A=0.01"}}
	_, err := importIDs(t, created(t, "sym:char8 px:i64:2"), s, "ts,sym,px\n1790000000,A,1.00\n")
	if err == nil || !strings.Contains(err.Error(), "sym:char8 is an ID") {
		t.Errorf("got %v", err)
	}
}
