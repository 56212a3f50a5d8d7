package source

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/itch"
	"example.com/ledger/shapes"
)

// itchFileName matches Nasdaq's names, such as 01302019.NASDAQ_ITCH50. The month comes first.
const itchFileName = `^(?P<date>[01]\d[0-3]\d20\d\d)\.NASDAQ_ITCH50$`

func itchPreset() Preset {
	return Preset{Name: "itch", About: "Nasdaq TotalView-ITCH 5.0: market by order, one day a file",
		Format: Format{Form: Messages}, Shape: "mbo", Px: itch.PriceScale, Qty: 0,
		Zone: "America/New_York", FileName: itchFileName,
		Doc: "--symbol A,B selects symbols. A non-printable execution is kind 129, whose reduce follows. " +
			"An execution of an order that the file has not added has the price 0 and the flag 16384",
		protocol: &protocol{place: "message", settle: settleITCH, open: openITCH, mapping: []string{
			"ts\tTimestamp\tns since midnight",
			"venue_ts\tTimestamp\tns since midnight",
			"px\tPrice\tinteger × 10^-4; the open order's where the message has none",
			"qty\tShares\tinteger; what was left of a deleted order",
			"order\tOrder Reference Number\tinteger; the new one of a replace",
			"prior\tOriginal Order Reference Number\tinteger",
			"trade\tMatch Number\tinteger",
			"flags\tMessage Type\tP is hidden, Q is an auction, B is a bust",
			"sym\tStock Locate\tthe stock's symbol",
			"kind\tMessage Type\tA, F limit; E, C execute; X reduce; D cancel; U replace; P, Q, B print; " +
				"H halt or resume; R clear",
			"side\tBuy/Sell Indicator\tthe open order's; none for a print",
		}}}
}

func settleITCH(f *Settings, p *Preset) error {
	for _, filter := range p.Filters {
		if filter.Column != "sym" {
			return fmt.Errorf("with --preset %s, --only and --skip select symbols, as in sym=AAPL,MSFT", p.Name)
		}
	}
	return refuseFlags(*p, nameIf(len(f.Maps) > 0, "map"), nameIf(len(f.Sets) > 0, "set"))
}

// An itchDecoder makes records of the events of package itch.
type itchDecoder struct {
	events  *itch.Reader
	event   itch.Event
	err     error // of reading event; itch.ErrNoEvent once it is used
	fields  *itchFields
	filters []Filter // of symbols
	missing []string // the symbols that were asked for and have not appeared
	any     bool     // a symbol was selected
}

func openITCH(r *Reader, p Preset) (decoder, error) {
	if symbol, date := p.fromName(r.in.base); p.FileName != itchFileName && symbol+date == "" {
		return nil, errors.New("--file-name finds neither a symbol nor a date in its name")
	}
	date := r.env.times.Date
	if date == "" {
		return nil, errors.New("ITCH has only times of day: give the day with --date, as in --date 2019-01-30")
	}
	if r.in.Naming.NameDate && p.FileName == itchFileName {
		r.env.times.Date = date[4:] + "-" + date[:2] + "-" + date[2:4]
	}
	d := &itchDecoder{err: itch.ErrNoEvent, filters: slices.Clone(p.Filters)}
	if r.env.symbol != "" {
		d.filters = append(d.filters, Filter{Values: strings.Split(r.env.symbol, ",")})
	}
	for _, f := range d.filters {
		if !f.Not {
			d.missing = append(d.missing, f.Values...)
		}
	}
	d.events = itch.NewReader(r.all, d.selects)
	var err error
	d.fields, err = bindITCH(r, d.events.Symbol)
	return d, err
}

func (d *itchDecoder) selects(symbol string) bool {
	d.missing = slices.DeleteFunc(d.missing, func(s string) bool { return s == symbol })
	for _, f := range d.filters {
		if slices.Contains(f.Values, symbol) == f.Not {
			return false
		}
	}
	d.any = true
	return true
}

func (d *itchDecoder) row() int     { return d.events.Number() }
func (d *itchDecoder) text() []byte { return hex.AppendEncode(nil, d.events.Message()) }

// ready reads ahead, because the messages that have arrived may give no record.
func (d *itchDecoder) ready() bool {
	for d.err == itch.ErrNoEvent && d.events.Ready() {
		d.err = d.events.Read(&d.event)
	}
	return d.err != itch.ErrNoEvent
}

func (d *itchDecoder) decode(rec []byte) error {
	err := d.err
	for err == itch.ErrNoEvent {
		err = d.events.Read(&d.event)
	}
	d.err = itch.ErrNoEvent
	if err == nil {
		return d.fields.fill(rec, &d.event)
	}
	if _, ok := errors.AsType[*itch.MessageError](err); ok {
		return &RowError{Err: fmt.Errorf("type %c: %w", d.events.Message()[0], err)}
	}
	if err == io.EOF && !d.any && len(d.missing) > 0 { // or the file would count as imported
		return errors.New(d.describeMissing())
	}
	return err
}

func (d *itchDecoder) describeMissing() string {
	return fmt.Sprintf("it has no symbol %q", strings.Join(d.missing, ","))
}

func (d *itchDecoder) finish(r *Reader) {
	s := d.events.Summary
	note := func(format string, a ...any) { r.env.notes = append(r.env.notes, fmt.Sprintf(format, a...)) }
	r.skipped = s.Skipped
	if len(d.missing) > 0 {
		note("%s", d.describeMissing())
	}
	if !s.Started {
		note("it lacks the start of the day, so its books may lack orders")
	}
	if !s.Ended {
		note("it lacks the end of the day, and may be truncated")
	}
	if s.Unpriced > 0 {
		note("%d executions (%d shares) are of orders that it has not added: their price is unknown, "+
			"so they have px 0 and the flag %d", s.Unpriced, s.UnpricedShares, shapes.FlagGap)
	}
	if s.Nameless > 0 {
		note("%d messages were skipped because no earlier message gives the symbol of their stock", s.Nameless)
	}
	if s.UnknownTypes > 0 {
		note("%d messages were skipped because their types are unknown", s.UnknownTypes)
	}
}
