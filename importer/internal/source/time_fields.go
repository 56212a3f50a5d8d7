package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// hasTimes reports whether the file itself says that a column holds points in time.
func (b *binder) hasTimes(column string) bool {
	t, ok := b.r.table.(*columnarTable)
	if !ok {
		return false
	}
	i, _ := textio.FindColumn(t.columns(), column) // binding the column reports the error
	if i < 0 {
		return false
	}
	meant, _ := t.meaning(&t.fields[i])
	return meant.Type == columnar.Timestamp || meant.Type == columnar.Date
}

// timeLike returns the conversion of a field such as venue_ts that has no format of its own. As in append,
// the format of ts applies to it. A file may write its times in two ways, so detection is tried too.
func timeLike(ts Conv) Conv {
	detect := Time(walltime.Format{})
	if ts.key == detect.key {
		return detect
	}
	first, second := ts, detect
	if slices.Contains([]string{"s", "ms", "us", "ns"}, ts.format.String()) {
		first, second = detect, ts // such a format accepts a count of a coarser unit as a time in 1970
	}
	return Conv{about: "time like ts", other: ts.other, bind: func(e *env, f schema.Field) (convert, error) {
		read, err := first.bind(e, f)
		if err != nil {
			return nil, err
		}
		instead, err := second.bind(e, f)
		if err != nil {
			return nil, err
		}
		return func(text, day string) (int64, error) {
			if text == "0" { // no time
				return 0, nil
			}
			v, err := read(text, day)
			if err == nil || recognized(err) || !startsWithYear(text) && first.key == ts.key {
				return v, err
			}
			if v, other := instead(text, day); other == nil {
				return v, nil
			}
			return 0, err
		}, nil
	}}
}

// recognized reports whether a format has refused a time of its own form, which no other format may then read.
func recognized(err error) bool {
	return errors.Is(err, walltime.ErrFiner) || errors.Is(err, walltime.ErrOrder) ||
		errors.Is(err, walltime.ErrLeadingZero)
}

// startsWithYear reports whether text may be an ISO or Unix time. Detection must not read other dates next to
// a format: in a column with 12/31/2024, dmy would read 01/02/2024 wrongly.
func startsWithYear(text string) bool { return len(text) >= 4 && codetext.IsDigits(text[:4]) }

// mappedTime is timeLike for a field that --map or --set names. It also accepts what only append does, such
// as a date alone or 0 for no time.
func mappedTime(ts Conv) Conv {
	c := timeLike(ts)
	strict, format := c.bind, ts.format.String()
	c.bind = func(e *env, f schema.Field) (convert, error) {
		read, err := strict(e, f)
		if err != nil {
			return nil, err
		}
		live, err := values.NewLiveClock(f.Name, e.times.Unit, e.rules())
		if err != nil {
			return nil, err
		}
		e.clocks = append(e.clocks, live.Reader)
		return func(text, day string) (int64, error) {
			v, err := read(text, day)
			if err == nil {
				return v, nil
			}
			if text == "" || recognized(err) {
				return v, err
			}
			n, notCount := strconv.ParseInt(text, 10, 64)
			switch {
			case notCount == nil && n < 0: // a placeholder such as -1
				return n, nil
			case strings.Contains(format, "%"), notCount != nil && format != "auto" && !startsWithYear(text):
				return 0, err // a damaged time of that format
			}
			v, other := live.Parse(text, "")
			if other != nil {
				return 0, err
			}
			if notCount == nil && n != 0 {
				return 0, fmt.Errorf("%s is not a Unix time between 2000 and 2100: name the column's unit, as in "+
					"--map %s=COLUMN:ms", text, f.Name)
			}
			return v, nil
		}, nil
	}
	return c
}

func isTradingDay(f schema.Field) bool { return f.Name == "day" && f.Scale == 0 && f.Kind.Size() >= 4 }

// orDate extends the conversion of a trading day, such as 20261013, to a date, or a time in the format of ts. That
// gives its date in the zone of the import.
func (b *binder) orDate(number convert) convert {
	options := b.r.env.times
	options.Unit, options.Round = schema.Nanosecond, true
	times, unusable := walltime.NewReader(b.ts.format, options)
	return func(text, other string) (int64, error) {
		day, notNumber := number(text, other)
		if notNumber == nil || text == "" || unusable != nil {
			return day, notNumber
		}
		date, err := time.Parse(time.DateOnly, text)
		if err != nil {
			ts, err := times.Read(text, "")
			if err != nil {
				return 0, notNumber
			}
			date = time.Unix(0, ts).In(cmp.Or(options.Zone, time.UTC))
		}
		return int64(date.Year()*10000 + int(date.Month())*100 + date.Day()), nil
	}
}
