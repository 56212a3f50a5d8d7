package fix

import (
	"errors"
	"fmt"

	"example.com/ledger/shapes"
)

// ErrOtherMultileg means that a multileg fill would count twice, as its legs and as its summary.
var ErrOtherMultileg = errors.New("the stream counts multileg fills in the other way: " +
	"use the same --multileg as before")

// multilegParts has a bit for each sort of trade report that a multileg order has had.
type multilegParts struct{ counted, memos uint8 }

// The bits of multilegParts.
const (
	fillPart = 1 << iota
	amendmentPart
)

func (p *multilegParts) add(r *Report) {
	if !r.Leg && !r.Summary {
		return
	}
	part := uint8(fillPart)
	if r.TradeFlags&amendmentFlags != 0 {
		part = amendmentPart
	}
	if r.Kind == shapes.Execute {
		p.counted |= part
	} else {
		p.memos |= part
	}
}

// addStored adds what the stream has of the order.
func (p *multilegParts) addStored(s storedOrder) {
	if s.filled > 0 {
		p.counted |= fillPart
	}
	if s.amended {
		p.counted |= amendmentPart
	}
}

// lost reports whether the order has a fill, or an amendment, only as a memo.
func (p *multilegParts) lost() bool { return p.memos&^p.counted != 0 }

// lostNote describes that many orders of which lost holds.
func lostNote(orders int) string {
	return fmt.Sprintf("multileg orders whose fills, busts or corrections are only memos, and do not count: %d; "+
		"either legs or summaries count, and a sender that reports only summaries needs a new stream and "+
		"--multileg summary", orders)
}
