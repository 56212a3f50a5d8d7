package protocol

// Span asks where the records in a range of numbers are whose times are in another range, and
// is the answer, with narrower numbers: all such records are in them, and all ranges that are
// gone, whose times nobody knows.
//
//	offset size field
//	     0    4 handle
//	     4    4 zero
//	     8    8 since  in the stream's unit, signed
//	    16    8 until  exclusive; 2⁶³−1: no end
//	    24    8 from
//	    32    8 to     exclusive; above the end means the end
type Span struct {
	Handle       uint32
	Since, Until int64
	From, To     uint64
}

// Type returns TypeSpan.
func (*Span) Type() Type { return TypeSpan }

func (m *Span) appendBody(b []byte) []byte {
	b = le.AppendUint32(b, m.Handle)
	b = le.AppendUint32(b, 0)
	for _, v := range [...]uint64{uint64(m.Since), uint64(m.Until), m.From, m.To} {
		b = le.AppendUint64(b, v)
	}
	return b
}

func (m *Span) decode(b []byte) error {
	if err := fixed(TypeSpan, b, 40, false); err != nil {
		return err
	}
	*m = Span{Handle: le.Uint32(b), Since: int64(le.Uint64(b[8:])), Until: int64(le.Uint64(b[16:])),
		From: le.Uint64(b[24:]), To: le.Uint64(b[32:])}
	return nil
}

// End is the answer to Commit.
//
//	offset size field
//	     0    8 next       the consumer's position
//	     8    8 published
//	    16    8 durable
//	    24    8 lineage
//	    32    8 moves      only of a Commit that has them: how often the consumer's position
//	                       was set, not committed; 2⁶⁴−1 if there is none
//	    40    8 horizon    only of a Commit that has one: that of the consumer's stream.Position
type End struct {
	Next      uint64
	Published uint64
	Durable   uint64
	Lineage   uint64
	HasMoves  bool
	Moves     uint64

	HasHorizon bool // only with HasMoves
	Horizon    uint64
}

// Type returns TypeEnd.
func (*End) Type() Type { return TypeEnd }

func (m *End) appendBody(b []byte) []byte {
	for _, v := range [...]uint64{m.Next, m.Published, m.Durable, m.Lineage} {
		b = le.AppendUint64(b, v)
	}
	if m.HasMoves {
		b = le.AppendUint64(b, m.Moves)
	}
	if m.HasMoves && m.HasHorizon {
		b = le.AppendUint64(b, m.Horizon)
	}
	return b
}

func (m *End) decode(b []byte) error {
	if err := fixed(TypeEnd, b, 32, len(b) == 40 || len(b) == 48); err != nil {
		return err
	}
	*m = End{Next: le.Uint64(b), Published: le.Uint64(b[8:]), Durable: le.Uint64(b[16:]),
		Lineage: le.Uint64(b[24:])}
	if len(b) >= 40 {
		m.HasMoves, m.Moves = true, le.Uint64(b[32:])
	}
	if len(b) == 48 {
		m.HasHorizon, m.Horizon = true, le.Uint64(b[40:])
	}
	return nil
}

// Grant lets the peer send more bytes of frames: a client's, of records that answer
// the request; the server's, with request 0, of appends.
//
//	offset size field
//	     0    4 bytes
type Grant struct{ Bytes uint32 }

// Type returns TypeGrant.
func (*Grant) Type() Type { return TypeGrant }

func (m *Grant) appendBody(b []byte) []byte { return le.AppendUint32(b, m.Bytes) }

func (m *Grant) decode(b []byte) error {
	if err := fixed(TypeGrant, b, 4, false); err != nil {
		return err
	}
	m.Bytes = le.Uint32(b)
	return nil
}

// An Empty is a frame without a body: Cancel, Ping, Pong and GoAway.
type Empty Type

// Type returns the frame's type.
func (m *Empty) Type() Type { return Type(*m) }

func (m *Empty) appendBody(b []byte) []byte { return b }

func (m *Empty) decode(b []byte) error { return fixed(Type(*m), b, 0, false) }

// Bare returns the message without a body of that type.
func Bare(t Type) *Empty { return (*Empty)(&t) }

// An Action is what a Commit does with a consumer. They are on the wire: never
// renumber one.
type Action uint32

// The actions. Each answers with the position that holds then.
const (
	ActionPosition Action = 0 // only answer
	ActionCommit   Action = 1 // all below the number has been dealt with
	ActionReset    Action = 2 // go on at the number, back too
	ActionHold     Action = 3 // let retention keep at most so many records for it
	ActionRemove   Action = 4 // forget the consumer

	// ActionLock makes the name exclusive to the handle until that ends, or confirms that it still is. Its
	// answer is empty.
	ActionLock Action = 5
)

// Commit is about a consumer of a stream. One with moves is refused where somebody has removed
// the consumer, or set its position, since the client heard of it.
//
//	offset size field
//	     0    4 handle
//	     4    2 action
//	     6    2 flags   1: it has moves; 2, only with 1: it has a horizon
//	     8    8 value   a number, or for Hold a count
//	    16    8 moves   with flag 1: as in the last End; 2⁶⁴−1 if the client has none
//	    24    8 horizon with flag 2: that of the stream.Position to commit, or 0
//	            name    of the consumer, 1 to 64 bytes
type Commit struct {
	Handle   uint32
	Action   Action
	Value    uint64
	HasMoves bool
	Moves    uint64
	Name     string

	HasHorizon bool // only with HasMoves
	Horizon    uint64
}

// nameMax is the length of a consumer's longest name, in bytes.
const nameMax = 64

// Type returns TypeCommit.
func (*Commit) Type() Type { return TypeCommit }

func (m *Commit) appendBody(b []byte) []byte {
	b = le.AppendUint32(b, m.Handle)
	b = le.AppendUint32(b, uint32(m.Action)&0xffff|bitIf(m.HasMoves, 1<<16)|bitIf(m.HasHorizon, 1<<17))
	b = le.AppendUint64(b, m.Value)
	if m.HasMoves {
		b = le.AppendUint64(b, m.Moves)
	}
	if m.HasHorizon {
		b = le.AppendUint64(b, m.Horizon)
	}
	return append(b, m.Name...)
}

func (m *Commit) decode(b []byte) error {
	if err := fixed(TypeCommit, b, 16, true); err != nil {
		return err
	}
	*m = Commit{Handle: le.Uint32(b), Action: Action(le.Uint16(b[4:])), Value: le.Uint64(b[8:]),
		HasMoves: b[6]&1 != 0, HasHorizon: b[6]&2 != 0}
	if b = b[16:]; m.HasMoves {
		if err := fixed(TypeCommit, b, 8, true); err != nil {
			return err
		}
		m.Moves, b = le.Uint64(b), b[8:]
	}
	if m.HasHorizon {
		if !m.HasMoves || len(b) < 8 {
			return malformed(TypeCommit, "a horizon needs moves and 8 bytes")
		}
		m.Horizon, b = le.Uint64(b), b[8:]
	}
	if len(b) > nameMax {
		return malformed(TypeCommit, "a name of %d bytes", len(b))
	}
	m.Name = string(b)
	return nil
}

// Stats asks for the server's figures, and is the answer.
//
//	offset size field
//	     0    4 handle  zero
//	     4      figures an object in JSON; a request has none, or IdentityOnly
type Stats struct {
	Handle uint32
	JSON   []byte
}

// IdentityOnly is the JSON of a Stats request that needs only the cluster's ID. The
// server may then omit everything else, and respond without touching its disk.
const IdentityOnly = `{"only":"identity"}`

// Type returns TypeStats.
func (*Stats) Type() Type { return TypeStats }

func (m *Stats) appendBody(b []byte) []byte { return append(le.AppendUint32(b, m.Handle), m.JSON...) }

func (m *Stats) decode(b []byte) error {
	if err := fixed(TypeStats, b, 4, true); err != nil {
		return err
	}
	m.Handle, m.JSON = le.Uint32(b), b[4:]
	return nil
}
