package source

import (
	"cmp"
	"time"

	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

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
