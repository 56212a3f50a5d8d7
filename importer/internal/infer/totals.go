package infer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

// An execution report has the quantity of its fill, and the running total of its order. The totals show a report that
// is repeated or missing. The sample has gaps, so this check reads the files again.

// An orderTotal does not depend on the order of the rows. An order may have begun in an earlier file.
type orderTotal struct {
	id          string
	line        int
	least, most float64 // of the totals before and after each row
	sum         float64 // of the fills that are stored
	previous    float64 // the total of the last fill
	hasRepeat   bool
}

func (o *orderTotal) addsUp() bool {
	const noise = 1e-9
	return !o.hasRepeat && math.Abs(o.most-o.least-o.sum) <= noise*o.most
}

func (in *inference) checkRunningTotals(ctx context.Context) {
	totals := where(in.table.columns, func(c *column) bool {
		isTotal := cumulative.names(c) && anyQuantity.names(c) && !money.names(c) && !anyPrice.names(c)
		return c != in.qty && (isTotal || (lastFill.names(in.qty) && roles.Of(c.title) == roles.Filled))
	})
	named := append(in.columnsNamed(orderName), in.columnsNamed(clientName)...)
	withRole := where(in.table.columns, func(c *column) bool { return roles.Of(c.title) == roles.Order })
	order := cmp.Or(in.statedColumn(roles.Order), append(append(withRole, named...), nil)[0])
	if len(totals) == 0 || order == nil || in.qty == nil || in.isAccepted(aboutOrderTotal, totals[0].name) {
		return
	}
	for _, f := range in.table.files {
		orders, err := in.readTotals(ctx, f, order, totals[0])
		if err != nil {
			in.ask(fmt.Sprintf("%s cannot be read again: %v", f.Name, err))
			return
		}
		if wrong := where(orders, func(o *orderTotal) bool { return !o.addsUp() }); len(wrong) > 0 {
			in.doubt(aboutOrderTotal, totals[0].name, fmt.Sprintf("the fills in %q of the order %.40q, from line %d of %s, "+
				"do not add up to its totals in %q, so a report is repeated or missing: correct the file", in.qty.name,
				wrong[0].id, wrong[0].line, f.Name, totals[0].name))
			return
		}
	}
}

func (in *inference) readTotals(ctx context.Context, f *source.File, order, total *column) ([]*orderTotal, error) {
	filters, err := in.statedFilters() // by now with the inferred ones
	if err != nil {
		return nil, err
	}
	cells, err := in.table.open(f)
	if err != nil {
		return nil, err
	}
	defer cells.Close()
	var orders []*orderTotal
	byKey := map[string]*orderTotal{}
	account := append(in.columnsNamed(accountName), nil)[0]
	omitsCopies := in.Settings.Dedupe && len(in.Settings.Key) > 0
	for r := new(row); ctx.Err() == nil; {
		r.cells, r.misfit, err = cells.Next()
		if errors.Is(err, io.EOF) {
			return where(orders, func(o *orderTotal) bool { return o.sum > 0 }), nil
		}
		if err != nil {
			return nil, err
		}
		if r.misfit || r.cell(order) == "" || !in.isNumber(r.cell(total)) {
			continue
		}
		key := fmt.Sprintln(r.cell(order), r.cell(in.sym), r.cell(account))
		after, fill := math.Abs(in.approximate(r, total)), math.Abs(in.approximate(r, in.qty))
		if byKey[key] == nil {
			byKey[key] = &orderTotal{id: strings.Clone(r.cell(order)), line: cells.Line(), least: after, previous: -1}
			orders = append(orders, byKey[key])
		}
		o := byKey[key]
		isRepeat := after == o.previous
		if filters.excluding(r, in.changes) != nil || (isRepeat && omitsCopies) {
			fill = 0
		}
		o.least, o.most, o.sum = min(o.least, after-fill), max(o.most, after), o.sum+fill
		if fill > 0 {
			o.previous, o.hasRepeat = after, o.hasRepeat || isRepeat
		}
	}
	return nil, ctx.Err()
}
