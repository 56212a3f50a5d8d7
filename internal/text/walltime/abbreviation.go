package walltime

import (
	"fmt"
	"strings"
	"time"
)

// An abbreviation is a zone name that has only one meaning in market data.
type abbreviation struct {
	east int64  // hours
	home string // a zone that uses it, and shows in which season it applies
}

// abbreviations omits those with several meanings, such as CST, IST, BST and PST. They need a zone.
var abbreviations = map[string]abbreviation{
	"EST": {-5, "America/New_York"}, "EDT": {-4, "America/New_York"},
	"MDT": {-6, "America/Denver"}, "PDT": {-7, "America/Los_Angeles"},
	"WET": {0, "Europe/Lisbon"}, "WEST": {1, "Europe/Lisbon"},
	"CET": {1, "Europe/Berlin"}, "CEST": {2, "Europe/Berlin"},
	"EET": {2, "Europe/Helsinki"}, "EEST": {3, "Europe/Helsinki"},
	"HKT": {8, "Asia/Hong_Kong"}, "SGT": {8, "Asia/Singapore"},
	"JST": {9, "Asia/Tokyo"}, "KST": {9, "Asia/Seoul"},
	"AEST": {10, "Australia/Sydney"}, "AEDT": {11, "Australia/Sydney"},
	"NZST": {12, "Pacific/Auckland"}, "NZDT": {13, "Pacific/Auckland"},
}

// abbreviated returns the time at which a clock with that zone name showed these seconds since 1970.
// The name must be in force then: people also write EST in summer, and may mean either offset.
func (r *Reader) abbreviated(shown int64, name, text string) (int64, error) {
	name = strings.ToUpper(name)
	known, isKnown := abbreviations[name]
	loc, err := r.zoneOf(name, known.home, text)
	if err != nil {
		return 0, err
	}
	var actual string
	for _, near := range [...]int64{shown - wallMargin, shown + wallMargin, shown} {
		_, east := time.Unix(near, 0).In(loc).Zone()
		at, there := shown-int64(east), 0
		actual, there = time.Unix(at, 0).In(loc).Zone()
		if there == east && (actual == name || isKnown && int64(east) == 3600*known.east) {
			return at, nil
		}
	}
	if len(name) == 2 && len(actual) == 3 && name[0] == actual[0] && name[1] == 'T' && loc == r.zone.loc {
		return r.zone.utc(shown) // ET, CT and so on apply all year
	}
	return 0, fmt.Errorf("%s: %s has %s at that time, not %s; give the right zone with --tz, "+
		"or put the name in a --time-format pattern to ignore it", quote(text), loc, actual, name)
}

// zoneOf returns the zone against which a name is checked: the reader's, or else its home.
func (r *Reader) zoneOf(name, home, text string) (*time.Location, error) {
	switch {
	case r.zone.loc != time.UTC:
		r.usedZone = true
		return r.zone.loc, nil
	case home == "":
		return nil, fmt.Errorf("%s: the zone name %s is ambiguous or unknown; give the zone with --tz",
			quote(text), name)
	case r.homes[home] != nil:
		return r.homes[home], nil
	case r.homes == nil:
		r.homes = map[string]*time.Location{}
	}
	loc, err := time.LoadLocation(home)
	r.homes[home] = loc
	return loc, err
}

// zoneName cuts off two to five letters.
func (c *cursor) zoneName() string {
	n := 0
	for n < len(c.s) && (c.s[n]|0x20)-'a' < 26 {
		n++
	}
	if n < 2 || n > 5 {
		return ""
	}
	name := c.s[:n]
	c.s = c.s[n:]
	return name
}
