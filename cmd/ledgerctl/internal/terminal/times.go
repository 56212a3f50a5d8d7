package terminal

import "strings"

// The widths of the parts of a time in RFC 3339.
const (
	dateWidth  = len("2026-10-12T")
	clockWidth = len("09:30:00")
)

// timeParts are those of 2026-10-12T09:30:00.123-04:00: "2026-10-12", "09:30:00", "123" and "-04:00".
type timeParts struct{ date, clock, fraction, zone string }

// splitTime fails for an empty cell, and for a time that RFC 3339 cannot write.
func splitTime(cell string) (_ timeParts, ok bool) {
	if len(cell) <= dateWidth+clockWidth || cell[dateWidth-1] != 'T' {
		return timeParts{}, false
	}
	rest := strings.TrimPrefix(cell[dateWidth+clockWidth:], ".")
	digits := 0
	for digits < len(rest) && '0' <= rest[digits] && rest[digits] <= '9' {
		digits++
	}
	return timeParts{cell[:dateWidth-1], cell[dateWidth : dateWidth+clockWidth], rest[:digits], rest[digits:]}, true
}

// A timeFormat says which parts of the times in a column are shown.
type timeFormat struct {
	digits    int  // after the seconds
	onlyClock bool // the note of the table has the date and the zone
}

// width returns the width of a time whose zone has the given width.
func (f timeFormat) width(zone int) int {
	width := clockWidth
	if f.digits > 0 {
		width += len(".") + f.digits
	}
	if !f.onlyClock {
		width += dateWidth + zone
	}
	return width
}

// shorten cuts digits off and never rounds, so that a time stays within its second and its day.
func (f timeFormat) shorten(cell string) string {
	parts, ok := splitTime(cell)
	if !ok {
		return cell
	}
	end := dateWidth + clockWidth
	if digits := min(f.digits, len(parts.fraction)); digits > 0 {
		end += len(".") + digits
	}
	if f.onlyClock {
		return cell[dateWidth:end]
	}
	return cell[:end] + parts.zone
}

// A commonDay finds out whether all times of a table have one date and one zone.
type commonDay struct {
	date, zone string // of the first time
	differs    bool
}

func (d *commonDay) add(parts timeParts) {
	if d.date == "" {
		d.date, d.zone = strings.Clone(parts.date), strings.Clone(parts.zone)
	}
	d.differs = d.differs || parts.date != d.date || parts.zone != d.zone
}

func (d *commonDay) exists() bool { return d.date != "" && !d.differs }

// String returns "2026-10-12 UTC" or "2026-10-12 UTC-04:00".
func (d *commonDay) String() string { return d.date + " UTC" + strings.TrimPrefix(d.zone, "Z") }
