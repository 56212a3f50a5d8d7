package source

import (
	"fmt"
	"strings"

	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// secondsDigits is the length of a time in seconds from 2001 to 2286.
const secondsDigits = 10

// presetTime is Time for a format that a preset has chosen, not the user. If that is milliseconds, it
// refuses what is almost certainly seconds.
func presetTime(format string) Conv {
	c := Time(walltime.Must(format))
	if format != "ms" {
		return c
	}
	bind := c.bind
	c.bind = func(e *env, f schema.Field) (convert, error) {
		read, err := bind(e, f)
		return func(text, day string) (int64, error) {
			if whole, _, _ := strings.Cut(text, "."); len(whole) == secondsDigits {
				return 0, fmt.Errorf("%q would be in 1970, because the preset expects milliseconds; "+
					"--map %s=COLUMN:s reads seconds", shorten(text), f.Name)
			}
			return read(text, day)
		}, err
	}
	return c
}
