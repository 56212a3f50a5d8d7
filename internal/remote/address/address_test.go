package address

import (
	"errors"
	"fmt"
	"testing"
)

func TestParse(t *testing.T) {
	for location, want := range map[string]string{
		"ledger://localhost/":          "{[localhost:7481] [7481] false}",
		"ledger://[::1]:1,b.invalid:2": "{[[::1]:1 b.invalid:2] [1 2] true}",
		"ledger+unix:///run/l.sock":    "{[unix:/run/l.sock] [] false}",
		"https://localhost/prefix":     "{[https://localhost:443/prefix] [443] true}",
		"http://a.invalid":             "",
		"ledger://localhost/stream":    "",
		"ledger://user@localhost":      "",
		"ledger://localhost,":          "",
		"ftp://localhost":              "",
		"data":                         "",
	} {
		got, err := Parse(location)
		if errors.Is(err, ErrLocation) != (want == "") || err == nil && fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, %v; want %q", location, got, err, want)
		}
	}
}
