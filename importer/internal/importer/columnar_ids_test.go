package importer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/testkit/arrowparquet"
)

func TestFloatsBecomeIDsOnlyIfExact(t *testing.T) {
	const rounded = "lost its last digits"
	single, double := arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64
	for _, c := range []struct {
		kind   arrow.DataType
		values string
		want   string
		err    string
	}{
		{double, `[9007199254740991, "NaN", null, -5, 0]`, `["9007199254740991" "" "" "-5" "0"]`, ""},
		{single, `[16777215, "NaN"]`, `["16777215" ""]`, ""},
		{single, `[16777217]`, "", rounded},
		{double, `[10000000000000000000000001]`, "", rounded},
		{double, `["+Inf"]`, "", rounded},
		{double, `[1.10]`, "", "not whole"},
	} {
		file := arrowparquet.Write(t, batchOf("id", arrayOf(c.kind, c.values)))
		got, err := importIDs(t, created(t, "id:char32"), source.Settings{Preset: "parquet"}, string(file))
		if (err == nil) != (c.err == "") || !strings.Contains(fmt.Sprint(err), c.err) || !strings.Contains(got, c.want) {
			t.Errorf("%v %s: got %s, %v; want %s, %v", c.kind, c.values, got, err, c.want, c.err)
		}
	}
}

func TestTicksNameTheIDThatPreventsThem(t *testing.T) {
	s := source.Settings{Ticks: []string{"A=0.01"}}
	_, err := importIDs(t, created(t, "sym:char8 px:i64:2"), s, "ts,sym,px\n1790000000,A,1.00\n")
	if err == nil || !strings.Contains(err.Error(), "sym:char8 is an ID") {
		t.Errorf("got %v", err)
	}
}
