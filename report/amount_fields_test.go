package report

import (
	"strings"
	"testing"
)

func TestMissingAmountsHaveARemedy(t *testing.T) {
	for fields, want := range map[string]string{
		"price:i64 quantity:i64": "--rename price=px; ledgerctl alter STREAM --rename quantity=qty",
		"px:i64 size:i64":        "--rename size=qty",
		"rate:i64 qty:i64":       "--rename FIELD=px",
	} {
		source := fill(t, fields+" account:u32 order:u32 kind:u8 side:u8", []int64{10, 5, 7, 1, 1, 0})
		for _, request := range []Request{{"positions", nil}, {"lifecycle", Args{"order": "1"}}, {"book", nil}} {
			err := Run(t.Context(), source, request, &Table{}, Options{})
			if err == nil || !strings.HasSuffix(err.Error(), "ledgerctl alter STREAM "+want) {
				t.Errorf("%v of %s: %v", request, fields, err)
			}
		}
	}
}
