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
	return !o.hasRepeat && math.Abs(o.most-o.least-o.sum) <= noise*o.most
}
func (ck *checker) checkRunningTotals(ctx context.Context) {
	totals := where(ck.table.columns, func(c *column) bool {
		isTotal := cumulative.names(c) && anyQuantity.names(c) && !money.names(c) && !anyPrice.names(c)
		return c != ck.qty && (isTotal || (lastFill.names(ck.qty) && roles.Of(c.title) == roles.Filled))
	})
	named := append(ck.columnsNamed(orderName), ck.columnsNamed(clientName)...)
	withRole := where(ck.table.columns, func(c *column) bool { return roles.Of(c.title) == roles.Order })
	order := cmp.Or(ck.statedColumn(roles.Order), firstOf(withRole), firstOf(named))
	if len(totals) == 0 || order == nil || ck.qty == nil || ck.isAccepted(aboutOrderTotal, totals[0].name) {
		return
	}
	for _, f := range ck.table.files {
		orders, err := ck.readTotals(ctx, f, order, totals[0])
		if err != nil {
			ck.ask(fmt.Sprintf("%s cannot be read again: %v", f.Name, err))
			return
		}
		if wrong := where(orders, func(o *orderTotal) bool { return !o.addsUp() }); len(wrong) > 0 {
			ck.doubt(aboutOrderTotal, totals[0].name, fmt.Sprintf("the fills of the order %.40q, from line %d of %s, do not "+
				"add up to its totals in %q", wrong[0].id, wrong[0].line, f.Name, totals[0].name),
				"store the fills as they are", byHand("remove the repeated report, or add the missing one"))
			return
		}
	}
}

func (ck *checker) readTotals(ctx context.Context, f *source.File, order, total *column) ([]*orderTotal, error) {
	filters, err := ck.filtersOf(ck.Settings)
	if err != nil {
		return nil, err
	}
	cells, err := ck.table.open(f)
	if err != nil {
		return nil, err
	}
	defer cells.Close()
	var orders []*orderTotal
	byKey := map[string]*orderTotal{}
	account := firstOf(ck.columnsNamed(accountName))
	omitsCopies := ck.Settings.Dedupe && len(ck.Settings.Key) > 0
	for r := new(row); ctx.Err() == nil; {
		r.cells, r.misfit, err = cells.Next()
		if errors.Is(err, io.EOF) {
			return where(orders, func(o *orderTotal) bool { return o.sum > 0 }), nil
		}
		if err != nil {
			return nil, err
		}
		if r.misfit || r.cell(order) == "" || !ck.isNumber(r.cell(total)) {
			continue
		}
		key := fmt.Sprintln(r.cell(order), r.cell(ck.sym), r.cell(account))
		after, fill := math.Abs(ck.approximate(r, total)), math.Abs(ck.approximate(r, ck.qty))
		if byKey[key] == nil {
			byKey[key] = &orderTotal{id: strings.Clone(r.cell(order)), line: cells.Line(), least: after, previous: -1}
			orders = append(orders, byKey[key])
		}
		o := byKey[key]
		isRepeat := after == o.previous
		if filters.excluding(r, ck.changes) != nil || (isRepeat && omitsCopies) {
			fill = 0
		}
		o.least, o.most, o.sum = min(o.least, after-fill), max(o.most, after), o.sum+fill
		if fill > 0 {
			o.previous, o.hasRepeat = after, o.hasRepeat || isRepeat
		}
	}
	return nil, ctx.Err()
}
