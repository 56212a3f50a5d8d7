package protocol

import (
	"math"
	"time"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

const (
	// AnySeq is an Append's Want where the batch may get any number.
	AnySeq = math.MaxUint64
	// AnyMoves is a Commit's Moves where the client hasn't heard of the consumer, and an End's
	// where there is none.
	AnyMoves = math.MaxUint64
)

// Hello is the first frame of a client.
//
//	offset size field
//	     0    4 magic     "OXLW"
//	     4    2 least     version that the client speaks
//	     6    2 greatest
//	     8    2 length    of the token
//	    10      token     empty with a client certificate
type Hello struct {
	Least, Greatest uint16
	Token           string
}

const helloMagic = "OXLW"

// Type returns TypeHello.
func (*Hello) Type() Type { return TypeHello }

func (m *Hello) appendBody(b []byte) []byte {
	b = append(b, helloMagic...)
	b = le.AppendUint16(b, m.Least)
	b = le.AppendUint16(b, m.Greatest)
	b = le.AppendUint16(b, uint16(len(m.Token)))
	return append(b, m.Token...)
}

func (m *Hello) decode(b []byte) error {
	if err := fixed(TypeHello, b, 10, true); err != nil {
		return err
	}
	m.Least, m.Greatest = le.Uint16(b[4:]), le.Uint16(b[6:])
	if string(b[:4]) != helloMagic || m.Least > m.Greatest || len(b) != 10+int(le.Uint16(b[8:])) {
		return malformed(TypeHello, "wrong magic, versions or length")
	}
	m.Token = string(b[10:])
	return nil
}

// Welcome accepts a Hello.
//
//	offset size field
//	     0    2 version   that both speak from here on
//	     2    2 flags     1: the server only reads
//	                      2: a Commit may have moves
//	                      4: an Open may have a stream ID
//	                      8: the server accepts Call and Release
//	                      16: an Open may name a schema version
//	                      32: a Commit may have a horizon
//	                      64: the cursor of a scan may have a session
//	                      128: the server knows ID fields and long field names
//	                      256: a Commit may lock the consumer's name
//	                      512: an Open may share its producer
//	                      1024: a scan may ask for Arrow batches
//	                      2048: the server accepts Unique
//	                      4096: the server accepts AppendGroup
//	                      8192: a scan or query may have allow_unknown
//	     4    4 body      the longest body that it takes, in bytes
//	     8    4 pending   how many requests may be unanswered
//	    12    4 zero
//	    16   16 server    random, another one at each start
type Welcome struct {
	Version  uint16
	ReadOnly bool
	Moves    bool
	BodyMax  uint32
	Pending  uint32
	Server   [16]byte

	StreamIDs bool
	Calls     bool
	Versions  bool
	Horizons  bool
	Sessions  bool
	IDFields  bool

	ConsumerLocks bool
	Shared        bool
	Arrow         bool
	Unique        bool
	Groups        bool
	AllowUnknown  bool
}

// NewWelcome returns a Welcome with the version and the flags that every server has.
func NewWelcome(pending uint32) *Welcome {
	return &Welcome{Version: Version, BodyMax: BodyMax, Pending: pending, Moves: true, StreamIDs: true, Calls: true,
		Versions: true, Horizons: true, Sessions: true, IDFields: true, ConsumerLocks: true, Shared: true, Arrow: true,
		Unique: true, Groups: true, AllowUnknown: true}
}

// HasAllFeatures reports whether m has the flags of NewWelcome.
func (m *Welcome) HasAllFeatures() bool {
	all := NewWelcome(0).flags()
	return m.flags()&all == all
}

func (m *Welcome) flags() uint16 {
	return uint16(bitIf(m.ReadOnly, 1) | bitIf(m.Moves, 2) | bitIf(m.StreamIDs, 4) | bitIf(m.Calls, 8) |
		bitIf(m.Versions, 16) | bitIf(m.Horizons, 32) | bitIf(m.Sessions, 64) | bitIf(m.IDFields, 128) |
		bitIf(m.ConsumerLocks, 256) | bitIf(m.Shared, 512) | bitIf(m.Arrow, 1024) | bitIf(m.Unique, 2048) |
		bitIf(m.Groups, 4096) | bitIf(m.AllowUnknown, 8192))
}

// Type returns TypeWelcome.
func (*Welcome) Type() Type { return TypeWelcome }

func (m *Welcome) appendBody(b []byte) []byte {
	b = le.AppendUint16(b, m.Version)
	b = le.AppendUint16(b, m.flags())
	b = le.AppendUint32(b, m.BodyMax)
	b = le.AppendUint32(b, m.Pending)
	b = le.AppendUint32(b, 0)
	return append(b, m.Server[:]...)
}

func (m *Welcome) decode(b []byte) error {
	if err := fixed(TypeWelcome, b, 32, false); err != nil {
		return err
	}
	*m = Welcome{Version: le.Uint16(b), ReadOnly: b[2]&1 != 0, Moves: b[2]&2 != 0, BodyMax: le.Uint32(b[4:]),
		Pending: le.Uint32(b[8:]), Server: [16]byte(b[16:]), StreamIDs: b[2]&4 != 0, Calls: b[2]&8 != 0,
		Versions: b[2]&16 != 0, Horizons: b[2]&32 != 0, Sessions: b[2]&64 != 0, IDFields: b[2]&128 != 0,
		ConsumerLocks: b[3]&1 != 0, Shared: b[3]&2 != 0, Arrow: b[3]&4 != 0, Unique: b[3]&8 != 0,
		Groups: b[3]&16 != 0, AllowUnknown: b[3]&32 != 0}
	return nil
}

func bitIf(on bool, bit uint32) uint32 {
	if on {
		return bit
	}
	return 0
}

// Open asks for a handle on a stream.
//
//	offset size field
//	     0   16 producer  who numbers appends on this handle; zero: nobody does
//	    16   16 instance  random for each run of the producer's program
//	    32    4 flags     1: take the producer over from a live instance
//	                      2: nobody has used the producer's id before
//	                      4: reads may lack only what was acknowledged of late:
//	                      within bits 8 to 31, in milliseconds
//	                      8: it has a stream ID
//	                      16: it has a tag
//	                      32: Opened may have the history
//	                      64: ignored
//	                      128: the handle does not hold the producer, so others may use it too
//	    36   16 stream    with flag 8: the ID that the stream must have
//	          4 tag       with flag 16: of the handle's schema version; without it, version 1
//	            name      of the stream, 1 to 64 bytes, then "@3" for a partition
type Open struct {
	Producer stream.ProducerID
	Instance [16]byte
	Takeover bool
	Fresh    bool
	Bounded  bool          // by Stale
	Stale    time.Duration // in whole milliseconds, at most StaleMax
	Name     string
	Stream   [16]byte // zero: any
	Tagged   bool     // by Tag
	Tag      uint32   // schema.Schema.Tag in the stream
	History  bool
	IDFields bool
	Shared   bool
}

// StaleMax is the largest Stale of an Open.
const StaleMax = (1<<24 - 1) * time.Millisecond

// Type returns TypeOpen.
func (*Open) Type() Type { return TypeOpen }

func (m *Open) appendBody(b []byte) []byte {
	b = append(b, m.Producer[:]...)
	b = append(b, m.Instance[:]...)
	pinned := m.Stream != [16]byte{}
	flags := bitIf(m.Takeover, 1) | bitIf(m.Fresh, 2) | bitIf(m.Bounded, 4) | bitIf(pinned, 8) |
		bitIf(m.Tagged, 16) | bitIf(m.History, 32) | bitIf(m.IDFields, 64) | bitIf(m.Shared, 128)
	b = le.AppendUint32(b, flags|uint32(max(0, min(m.Stale, StaleMax))/time.Millisecond)<<8)
	if pinned {
		b = append(b, m.Stream[:]...)
	}
	if m.Tagged {
		b = le.AppendUint32(b, m.Tag)
	}
	return append(b, m.Name...)
}

func (m *Open) decode(b []byte) error {
	if err := fixed(TypeOpen, b, 36, true); err != nil {
		return err
	}
	name, id := b[36:], [16]byte{}
	if b[32]&8 != 0 {
		if err := fixed(TypeOpen, b, 52, true); err != nil {
			return err
		}
		name, id = b[52:], [16]byte(b[36:])
	}
	tagged, tag := b[32]&16 != 0, uint32(0)
	if tagged {
		if err := fixed(TypeOpen, name, 4, true); err != nil {
			return err
		}
		name, tag = name[4:], le.Uint32(name)
	}
	if set, _, _ := partition.SplitName(string(name)); len(set) > 64 {
		return malformed(TypeOpen, "a name of %d bytes", len(name))
	}
	*m = Open{Producer: stream.ProducerID(b[:16]), Instance: [16]byte(b[16:]),
		Takeover: b[32]&1 != 0, Fresh: b[32]&2 != 0, Bounded: b[32]&4 != 0,
		Stale: time.Duration(le.Uint32(b[32:])>>8) * time.Millisecond, Name: string(name), Stream: id,
		Tagged: tagged, Tag: tag, History: b[32]&32 != 0, IDFields: b[32]&64 != 0, Shared: b[32]&128 != 0}
	return nil
}

// Opened answers Open: what the stream is, and how far.
//
//	offset size field
//	     0    4 handle     for requests on this connection, from 1
//	     4    1 durability 0 Commit, 1 Sealed, 2 Os, 3 Replicated
//	     5    1 flags      1: can't be appended to
//	                       2: it has a history
//	     6    2 length     with flag 2: of the schema
//	     8   16 id         of the stream
//	    24    8 lineage    another one where numbers may have come again
//	    32    8 first      the oldest record's number
//	    40    8 published  readers see the records below
//	    48    8 durable    the records below are on disk
//	    56    8 newest     number of the producer; 0 if it has none
//	    64    4 batch      the most records that one append may have
//	    68    4 width      of a record, in bytes
//	    72      schema     of the handle, in JSON as in stream.json
//	            history    with flag 2: all versions of the schema, in JSON
type Opened struct {
	Handle     uint32
	Durability stream.Durability
	ReadOnly   bool
	ID         [16]byte
	Lineage    uint64
	First      uint64
	Published  uint64
	Durable    uint64
	Newest     uint64
	BatchMax   uint32
	Width      uint32
	Schema     []byte
	History    []byte // only if the Open asked for it, and there are several versions
}

// Type returns TypeOpened.
func (*Opened) Type() Type { return TypeOpened }

func (m *Opened) appendBody(b []byte) []byte {
	b = le.AppendUint32(b, m.Handle)
	versioned := len(m.History) > 0
	b = append(b, byte(m.Durability), byte(bitIf(m.ReadOnly, 1)|bitIf(versioned, 2)))
	b = le.AppendUint16(b, uint16(bitIf(versioned, uint32(len(m.Schema)))))
	b = append(b, m.ID[:]...)
	for _, v := range [...]uint64{m.Lineage, m.First, m.Published, m.Durable, m.Newest} {
		b = le.AppendUint64(b, v)
	}
	b = le.AppendUint32(b, m.BatchMax)
	b = le.AppendUint32(b, m.Width)
	return append(append(b, m.Schema...), m.History...)
}

func (m *Opened) decode(b []byte) error {
	if err := fixed(TypeOpened, b, 72, true); err != nil {
		return err
	}
	*m = Opened{
		Handle: le.Uint32(b), Durability: stream.Durability(b[4]), ReadOnly: b[5]&1 != 0, ID: [16]byte(b[8:]),
		Lineage: le.Uint64(b[24:]), First: le.Uint64(b[32:]), Published: le.Uint64(b[40:]),
		Durable: le.Uint64(b[48:]), Newest: le.Uint64(b[56:]),
		BatchMax: le.Uint32(b[64:]), Width: le.Uint32(b[68:]), Schema: b[72:],
	}
	if n := int(le.Uint16(b[6:])); b[5]&2 != 0 {
		if n >= len(m.Schema) {
			return malformed(TypeOpened, "a schema of %d bytes and a history in %d", n, len(m.Schema))
		}
		m.Schema, m.History = m.Schema[:n], m.Schema[n:]
	}
	return nil
}

// AppendFields is the length of an AppendRecords' body before its records.
const AppendFields = 40

// AppendRecords asks for a batch to be appended, all of it or nothing.
//
//	offset size field
//	     0    4 crc       CRC-32/IEEE of the header, then of the body from offset 4
//	     4    4 handle
//	     8    8 number    of the producer's batch; 0: not numbered
//	    16    8 want      the number that the first record must get; 2⁶⁴−1: any
//	    24    4 count     of records, at least 1
//	    28    4 chain     see docs/spec/wire.md
//	    32    4 timeout   in milliseconds; 0: the server's
//	    36    4 zero
//	    40      records   in the form of docs/spec/format.md
type AppendRecords struct {
	Handle        uint32
	Number        uint64
	Want          uint64
	Count         uint32
	Chain         uint32
	TimeoutMillis uint32
	Rows          []byte
}

// Type returns TypeAppend.
func (*AppendRecords) Type() Type { return TypeAppend }

// PutFields writes what comes before the records into the first AppendFields bytes of
// a body.
func (m *AppendRecords) PutFields(b []byte) {
	le.PutUint32(b, 0)
	le.PutUint32(b[4:], m.Handle)
	le.PutUint64(b[8:], m.Number)
	le.PutUint64(b[16:], m.Want)
	for i, v := range [...]uint32{m.Count, m.Chain, m.TimeoutMillis, 0} {
		le.PutUint32(b[24+4*i:], v)
	}
}

func (m *AppendRecords) appendBody(b []byte) []byte {
	at := len(b)
	b = append(b, make([]byte, AppendFields)...)
	m.PutFields(b[at:])
	return append(b, m.Rows...)
}

func (m *AppendRecords) decode(b []byte) error {
	if err := fixed(TypeAppend, b, AppendFields, true); err != nil {
		return err
	}
	*m = AppendRecords{
		Handle: le.Uint32(b[4:]), Number: le.Uint64(b[8:]), Want: le.Uint64(b[16:]), Count: le.Uint32(b[24:]),
		Chain: le.Uint32(b[28:]), TimeoutMillis: le.Uint32(b[32:]), Rows: b[AppendFields:],
	}
	return checkRows(TypeAppend, m.Count, m.Rows)
}

// Appended answers AppendRecords.
//
//	offset size field
//	     0    8 first    number of the first record
//	     8    8 durable  the records below are on disk
//	    16    4 count
//	    20    4 flags    1: the batch had been appended before, under its number
type Appended struct {
	First    uint64
	Durable  uint64
	Count    uint32
	Repeated bool
}

// Type returns TypeAppended.
func (*Appended) Type() Type { return TypeAppended }

func (m *Appended) appendBody(b []byte) []byte {
	b = le.AppendUint64(b, m.First)
	b = le.AppendUint64(b, m.Durable)
	b = le.AppendUint32(b, m.Count)
	return le.AppendUint32(b, bitIf(m.Repeated, 1))
}

func (m *Appended) decode(b []byte) error {
	if err := fixed(TypeAppended, b, 24, false); err != nil {
		return err
	}
	*m = Appended{First: le.Uint64(b), Durable: le.Uint64(b[8:]), Count: le.Uint32(b[16:]),
		Repeated: b[20]&1 != 0}
	return nil
}

// checkRows returns an error unless the records of a body can be as many as it says.
func checkRows(t Type, count uint32, rows []byte) error {
	if count == 0 || uint64(len(rows))%uint64(count) != 0 {
		return malformed(t, "%d records in %d bytes", count, len(rows))
	}
	return nil
}
