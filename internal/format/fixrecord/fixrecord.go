// Package fixrecord declares what a FIX import stores in the records of the shape execution beyond that shape: its
// bits of the field flags, and the short form of a long ID. The import writes them, and queries read them.
//
// All of it is stored data: never renumber a bit, and never change the short form.
package fixrecord

import (
	"crypto/sha256"
	"encoding/hex"
	"unicode/utf8"
)

// These bits of shapes.FlagsVenue say how a fill was reported.
const (
	Capture  = 1 << 16 // in a trade capture report
	OwnID    = 1 << 17 // and without an ExecID
	Status   = 1 << 18 // in a status report
	Stopped  = 1 << 19 // with the OrdStatus stopped, so a confirmation may follow
	Confirms = 1 << 20 // as a copy within its session and order
	Late     = 1 << 21 // in a resend that has no time but its own
	Vague    = 1 << 22 // an amendment whose fill may have further terms in its symbol
	Rebuilt  = 1 << 23 // in another resend with PossResend, whose original may have other tags
	Charged  = 1 << 24 // in a memo whose fee counts if its fills have none: of a multileg trade, or of a repeat
)

// SecondParty marks the fill of a trade that an earlier fill reports for the other party. Amendments have Vague there.
const SecondParty = 1 << 22

// Placeholders are what senders write in place of a trade's ID. Two fills that share one are not the same trade.
var Placeholders = []string{"-1", "NONE", "N/A", "NULL", "UNKNOWN"}

// These bits keep the state of an order where the kind of its record suggests another.
const (
	Working     = 1 << 25 // after a rejection, a partial cancellation, or being done for the day; never with a fill
	Cancelled   = 1 << 26
	Expired     = 1 << 27
	Filled      = 1 << 28 // where the quantities need not show that
	DoneForDay  = 1 << 29 // and may trade on a later day; beside an expiry, only if the order is lasting
	OtherLeaves = 1 << 30 // the LeavesQty contradicts the status or the other records, and is not kept

	Rejected = Cancelled | Expired
	Endings  = Cancelled | Expired | Filled
)

const (
	// ShortIDSize is the most bytes that the short form of an ID has.
	ShortIDSize = 40
	digestBytes = 12
)

// FitID returns what stands for an ID in a field of size bytes. That is the ID itself, unless only its short form
// fits: the first 15 bytes, a tilde, and the first 24 hex digits of the ID's SHA-256.
func FitID(id []byte, size int) []byte {
	if len(id) <= size || size < ShortIDSize {
		return id
	}
	kept := ShortIDSize - len("~") - hex.EncodedLen(digestBytes)
	for kept > 0 && !utf8.RuneStart(id[kept]) {
		kept--
	}
	digest := sha256.Sum256(id)
	short := append(id[:kept:kept], '~')
	return hex.AppendEncode(short, digest[:digestBytes])
}

// MajorCurrency returns the currency of which another is a hundredth, or "". The fees of a fill whose price is in such
// a minor currency are stored in that too.
func MajorCurrency(minor string) string { return majorCurrencies[minor] }

var majorCurrencies = map[string]string{"GBX": "GBP", "GBx": "GBP", "GBp": "GBP", "ZAC": "ZAR", "ZAc": "ZAR",
	"ILA": "ILS", "ILa": "ILS", "USX": "USD", "USd": "USD"}
