// Package itch reads one day of Nasdaq TotalView-ITCH 5.0 as order events.
//
// Most messages name an order only by its reference number, and a stock only by its locate code. So a Reader
// keeps the open orders and the day's stocks, and completes each event from them. It keeps nothing else.
package itch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"example.com/ledger/shapes"
)

const (
	// PriceScale is the number of decimals of a price.
	PriceScale = 4

	ordersMax = 1 << 25 // open at a time
)

// ErrNoEvent means that a message was read that gives no event.
var ErrNoEvent = errors.New("the message gives no event")

// A MessageError is about one message, which has changed no order. The next message can be read.
type MessageError struct{ text string }

func (e *MessageError) Error() string { return e.text }

func invalid(format string, a ...any) error { return &MessageError{fmt.Sprintf(format, a...)} }

// An Event is what a message says, in the terms of shapes.OrderEvent.
type Event struct {
	Time                int64 // nanoseconds since midnight
	Price               uint32
	Flags               uint32
	Shares              uint64
	Order, Prior, Match uint64
	Locate              uint16 // see Reader.Symbol
	Kind                shapes.Kind
	Side                shapes.Side
}

// A Summary describes the messages that a Reader has read.
type Summary struct {
	Started, Ended bool   // by the system events "start of messages" and "end of messages"
	Skipped        uint64 // messages without an event, for any reason
	UnknownTypes   uint64 // skipped messages whose type is not in the specification
	Nameless       uint64 // skipped messages about a locate code that had no symbol yet
	Unpriced       uint64 // executions of orders that the file has not added; they have shapes.FlagGap and no price
	UnpricedShares uint64
}

// A stock is what a locate code stands for.
type stock struct {
	padded          [8]byte // the symbol
	named, selected bool
}

// A Reader reads the events of a file.
type Reader struct {
	Summary

	frames    frames
	message   []byte
	selects   func(symbol string) bool
	stocks    [1 << 16]stock   // by locate code
	orders    map[uint64]order // the open ones of selected stocks
	ordersMax int
	second    Event // of the last message; none if its Kind is 0
}

// NewReader returns a Reader of the stocks that selects accepts. It is asked once for each stock of the file.
func NewReader(src io.Reader, selects func(symbol string) bool) *Reader {
	return &Reader{frames: frames{src: src, buffer: make([]byte, bufferSize)}, selects: selects,
		orders: map[uint64]order{}, ordersMax: ordersMax}
}

// Number returns the number of the last message, from 1.
func (r *Reader) Number() int { return r.frames.count }

// Message returns the last message, without its length. It is valid until the next Read.
func (r *Reader) Message() []byte { return r.message }

// Ready reports whether Read can return without waiting for the input.
func (r *Reader) Ready() bool { return r.second.Kind != 0 || r.frames.ready() }

// Symbol returns the symbol of an event's locate code.
func (r *Reader) Symbol(locate uint16) string {
	return string(bytes.TrimRight(r.stocks[locate].padded[:], " "))
}

// Read sets e to the next event. It reads at most one message, so that a caller never waits for a pipe after
// Ready. It can be called again after ErrNoEvent and a *MessageError. io.EOF is the regular end.
func (r *Reader) Read(e *Event) (err error) {
	if r.second.Kind != 0 {
		*e, r.second = r.second, Event{}
		return nil
	}
	if r.message, err = r.frames.next(); err != nil {
		return err
	}
	m := r.message
	*e = Event{Locate: binary.BigEndian.Uint16(m[1:]), Time: int64(uint64At(m, 3) & (1<<48 - 1)), Side: shapes.NoSide}
	if err := r.interpret(m, e); err != nil {
		return err
	}
	if e.Kind == 0 {
		r.Skipped++
		return ErrNoEvent
	}
	return nil
}

// symbolOffsets has the place of the symbol in the types that give events and have one.
var symbolOffsets = [256]uint8{'R': 11, 'H': 11, 'A': 24, 'F': 24, 'P': 24, 'Q': 19}

// interpret completes e, or leaves its Kind 0.
func (r *Reader) interpret(m []byte, e *Event) error {
	s := &r.stocks[e.Locate]
	first := !s.named
	switch m[0] {
	case 'S':
		return r.systemEvent(m[11])
	case 'R', 'H', 'A', 'F', 'P', 'Q':
		if padded := [8]byte(m[symbolOffsets[m[0]]:]); first || padded != s.padded {
			if err := r.name(e.Locate, padded); err != nil {
				return err
			}
		}
	case 'E', 'C', 'X', 'D', 'U', 'B':
		if !s.named {
			r.Nameless++
		}
	default:
		if sizes[m[0]] == 0 {
			r.UnknownTypes++
		}
		return nil
	}
	if !s.selected {
		return nil
	}
	if m[0] == 'R' && first && r.Started {
		e.Kind = shapes.Clear // no order survives the night, and the stream may have earlier days
	}
	return r.stockEvent(m, e)
}

func (r *Reader) systemEvent(code byte) error {
	switch code {
	case 'O':
		if r.Started || r.Ended {
			return fmt.Errorf("message %d: a second day begins here; import each day as a file of its own", r.Number())
		}
		r.Started = true
	case 'C':
		r.Ended = true
	}
	return nil
}

// name gives a locate code its symbol, which it keeps for the day.
func (r *Reader) name(locate uint16, padded [8]byte) error {
	symbol := strings.TrimRight(string(padded[:]), " ")
	if symbol == "" || strings.ContainsFunc(symbol, func(c rune) bool { return c < ' ' || c > '~' }) {
		return invalid("%+q is not a symbol", padded[:])
	}
	if r.stocks[locate].named {
		return invalid("the locate code %d stands for %s, not for %s", locate, r.Symbol(locate), symbol)
	}
	r.stocks[locate] = stock{padded: padded, named: true, selected: r.selects(symbol)}
	return nil
}

func uint32At(m []byte, offset int) uint32 { return binary.BigEndian.Uint32(m[offset:]) }
func uint64At(m []byte, offset int) uint64 { return binary.BigEndian.Uint64(m[offset:]) }
