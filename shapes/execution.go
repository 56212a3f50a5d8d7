package shapes

import "example.com/ledger/schema"

// An Execution is one execution report from a broker or venue, as in a FIX drop copy: an event in the life of one of
// our own orders, or a fill of that order. A row takes 256 bytes. The IDs are text, padded with zeros; write them with
// schema.Field.PutID. Px and Qty are in steps of 10^-8, unless the function Scaled gave the schema other decimals.
//
// Only a record of the Kind Execute is a trade. With FlagBust or FlagCorrect, a record amends the fill or earlier
// amendment whose Exec equals this record's Ref. Exec is unique only within a Session and Day.
//
// The shape has 14 fields, which leaves a stream room for two of its own.
type Execution struct {
	Seq     uint64   // position in the stream; the stream sets it
	TS      int64    // the time of the event, in the stream's unit
	Px      int64    // the fill's price for Execute, otherwise the order's price, or 0
	Qty     int64    // the fill's quantity for Execute, otherwise the order's quantity
	Exec    [40]byte // the sender's ID of this report
	Ref     [40]byte // the Exec of the record that this one amends
	Order   [40]byte // the sender's ID of the order
	Client  [40]byte // our ID of the order, or of the request to replace or cancel it
	Prior   [40]byte // the order's Client ID before the request to replace or cancel it
	Account uint32   // the account that the order is for; 0 if unknown
	Sym     uint32   // instrument
	Session uint32   // identifies the sender and receiver of the report
	Day     uint32   // the trading day as YYYYMMDD, such as 20261012
	Flags   uint32   // any of the Flag bits
	Kind    Kind     // New, Execute, Replace, Cancel, Reject, Expire, Pending or Memo
	Side    Side     // the side of our order
	_       [2]byte
}

var execution = once(
	schema.Field{Name: "px", Kind: schema.I64, Scale: 8},
	schema.Field{Name: "qty", Kind: schema.I64, Scale: 8},
	schema.Field{Name: "exec", Kind: schema.Char40},
	schema.Field{Name: "ref", Kind: schema.Char40},
	schema.Field{Name: "order", Kind: schema.Char40},
	schema.Field{Name: "client", Kind: schema.Char40},
	schema.Field{Name: "prior", Kind: schema.Char40},
	schema.Field{Name: "account", Kind: schema.U32},
	schema.Field{Name: "sym", Kind: schema.U32},
	schema.Field{Name: "session", Kind: schema.U32},
	schema.Field{Name: "day", Kind: schema.U32},
	schema.Field{Name: "flags", Kind: schema.U32},
	schema.Field{Name: "kind", Kind: schema.U8},
	schema.Field{Name: "side", Kind: schema.U8},
)

// ExecutionSchema returns the schema of Execution, in nanoseconds.
func ExecutionSchema() *schema.Schema { return execution() }
