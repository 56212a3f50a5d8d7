package walltime

import (
	"errors"
	"testing"
)

func TestDroppedLeadingZeros(t *testing.T) {
	for _, c := range []struct{ format, text, want string }{ // want is empty for a refusal
		{"%H%M%S", "013000", "2024-01-02T01:30:00Z"},
		{"%H%M%S", "13000", "2024-01-02T01:30:00Z"},
		{"%H%M%S", "93000", "2024-01-02T09:30:00Z"},
		{"%H%M", "130", "2024-01-02T01:30:00Z"},
		{"%H%M%S.%f", "13000.5", "2024-01-02T01:30:00.5Z"},
		{"%H%M%S", "1300", ""},
		{"%H%M%S%f", "93003123", "2024-01-02T09:30:03.123Z"},
		{"%m%d%y", "10224", ""},
		{"%m%d%Y", "1022024", ""},
		{"%y%m%d", "51112", ""},
		{"%Y%m%d %H%M%S", "20240102 13000", "2024-01-02T01:30:00Z"},
		{"%Y%m%d%H%M%S", "2024010213000", ""},
		{"%H%M%S%f", "13000123", ""},
		{"%H%M%S%f", "01300012", "2024-01-02T01:30:00.12Z"},
		{"%H%M%S%f", "130001123", "2024-01-02T13:00:01.123Z"},
		{"%H%M%S%2f", "13000123", "2024-01-02T13:00:01.23Z"},
		{"%H%M%S%6f", "130123456", ""},
		{"%Y%m%d%H%M%S%f", "202401021300015", "2024-01-02T13:00:01.5Z"},
		{"%m/%d/%Y %H:%M", "1/2/2024 1:30", "2024-01-02T01:30:00Z"},
		{"%d%b%Y", "2Jan2024", "2024-01-02T00:00:00Z"},
		{"%Y%j", "20245", "2024-01-05T00:00:00Z"},
		{"%Y%m%d", "2024112", ""},
	} {
		got, err := read(t, c.format, c.text, "", Options{Date: "2024-01-02"})
		if c.want == "" && !errors.Is(err, ErrLeadingZero) || c.want != "" && (err != nil || got != c.want) {
			t.Errorf("%s as %s: got %s, %v; want %q", c.text, c.format, got, err, c.want)
		}
	}
	if got, err := read(t, "%H%M%S%2f", "130001123", "", Options{Date: "2024-01-02"}); err == nil {
		t.Errorf("%%2f read three digits: %s", got)
	}
}
