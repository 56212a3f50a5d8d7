package query

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/shapes"
)

// A BookSum adds up the result of Orders to books. It is not safe for concurrent use.
type BookSum struct {
	mem      *Budget
	books    map[summedSymbol]*summedBook
	scales   levelScales
	unpriced bool // an order without a price is one with the stream's null, and rests at no level
}

type summedSymbol struct {
	code uint64
	text string
}

type summedBook struct {
	book.Book
	orders uint64
	venues map[summedSymbol]bool
}

// NewBookSum returns empty books for the orders of a query. They count against its memory budget.
func NewBookSum(orders *Query) *BookSum {
	r := orders.resolver()
	_, hasNull := orders.nulls[r.Field(r.OfOrder(roles.Price))]
	return &BookSum{mem: orders.oneBudget().budget, books: map[summedSymbol]*summedBook{}, unpriced: hasNull}
}

// Add puts the open quantity of an order at its price. Book.Unclear counts the orders for which that is not known.
// With countsMissing, Book.Unknown counts the closed orders whose start is missing.
func (s *BookSum) Add(o *Order, countsMissing bool) error {
	open, isKnown := o.Open.num.Int64()
	isKnown = isKnown && !o.Open.IsNull()
	restsNowhere := isKnown && (open == 0 || o.awaitsTrigger || (o.Price.IsNull() && s.unpriced))
	isMissing := countsMissing && o.Entry.IsNull() && o.Status != "rejected"
	if restsNowhere && !isMissing {
		return nil
	}
	b, err := s.bookOf(o)
	if err != nil {
		return err
	}
	if restsNowhere {
		b.Unknown++
		return nil
	}
	side, _ := o.Side.Int64()
	px, fits := o.Price.num.Int64()
	if !isKnown || o.Side.IsNull() || side > int64(shapes.Sell) || (o.IsUndecided && o.Price.IsNull()) {
		b.Unclear++
		return nil
	}
	if !fits {
		return fmt.Errorf("%w: an order has the price %v", ErrInvalid, o.Price)
	}
	b.orders++
	b.venues[summedKey(o.Source, o.SourceText)] = true
	s.scales = levelScales{o.Price.scale, o.Open.scale}
	_, err = b.RestoreOrder(book.Order{ID: b.orders, Side: shapes.Side(side), Px: px, Qty: open}, s.mem)
	return err
}

func summedKey(v Value, text []byte) summedSymbol {
	if len(text) > 0 || v.IsNull() {
		return summedSymbol{text: string(text)}
	}
	if code, isUnsigned := v.Uint64(); isUnsigned {
		return summedSymbol{code: code}
	}
	code, _ := v.Int64()
	return summedSymbol{code: uint64(code)}
}

func (s *BookSum) bookOf(o *Order) (*summedBook, error) {
	key := summedKey(o.Symbol, o.SymbolText)
	if b := s.books[key]; b != nil {
		return b, nil
	}
	b := &summedBook{venues: map[summedSymbol]bool{}}
	b.Use(book.Rules{}, s.mem)
	s.books[key] = b
	return b, s.mem.Reserve(2 * budget.Footprint[summedBook]())
}

// Books returns at most depth levels of each side, or with 0 all, by instrument. They have no Seq and no Time.
func (s *BookSum) Books(depth int) (books []Book, _ error) {
	for key, b := range s.books {
		sum := Book{Instrument: key.code, InstrumentText: key.text, Unknown: b.Unknown,
			Unclear: b.Unclear, Venues: max(1, len(b.venues))}
		if err := s.scales.addLevels(&sum, []*book.Book{&b.Book}, depth, s.mem); err != nil {
			return nil, err
		}
		books = append(books, sum)
	}
	slices.SortFunc(books, compareBooks)
	return books, nil
}

func compareBooks(a, b Book) int {
	return cmp.Or(cmp.Compare(a.InstrumentText, b.InstrumentText), cmp.Compare(a.Instrument, b.Instrument))
}

// Tests reports whether the condition depends on one of some fields.
func (f *Filter) Tests(fields ...string) bool {
	return slices.ContainsFunc(f.t.columns(nil), func(id int) bool {
		return id >= 0 && id < f.s.NumFields() && slices.Contains(fields, f.s.MemberOf(id).Name)
	})
}
