package protocol

// Call runs one operation of package store, such as a scan or a query. The response is a series of
// Results, which an Error may cut short.
//
//	offset size field
//	     0    4 crc      as for AppendRecords
//	     4    4 length   of the request
//	     8      request  a JSON object: see docs/spec/wire.md
//	            records  for the operation "append"
type Call struct {
	JSON []byte
	Rows []byte
}

// CallFields is the length of a Call's body before its request.
const CallFields = 8

// Type returns TypeCall.
func (*Call) Type() Type { return TypeCall }

func (m *Call) appendBody(b []byte) []byte {
	b = le.AppendUint32(le.AppendUint32(b, 0), uint32(len(m.JSON)))
	return append(append(b, m.JSON...), m.Rows...)
}

func (m *Call) decode(b []byte) error {
	if err := fixed(TypeCall, b, CallFields, true); err != nil {
		return err
	}
	n, rest := le.Uint32(b[4:]), b[CallFields:]
	if uint64(n) > uint64(len(rest)) {
		return malformed(TypeCall, "a request of %d bytes in %d", n, len(rest))
	}
	m.JSON, m.Rows = rest[:n], rest[n:]
	return nil
}

// Result is part of the response to a Call. The data of all parts, concatenated, is a series of
// items, so an item may be larger than a frame.
//
//	offset size field
//	     0    4 crc    as for AppendRecords
//	     4    4 flags  1: the last part
//	     8      data
type Result struct {
	Last bool
	Data []byte
}

// ResultFields is the length of a Result's body before its data.
const ResultFields = 8

// Type returns TypeResult.
func (*Result) Type() Type { return TypeResult }

func (m *Result) appendBody(b []byte) []byte {
	return append(le.AppendUint32(le.AppendUint32(b, 0), bitIf(m.Last, 1)), m.Data...)
}

func (m *Result) decode(b []byte) error {
	if err := fixed(TypeResult, b, ResultFields, true); err != nil {
		return err
	}
	m.Last, m.Data = b[4]&1 != 0, b[ResultFields:]
	return nil
}

// Release closes a handle after the appends that were sent on it. It has request 0 and no response.
//
//	offset size field
//	     0    4 handle
type Release struct{ Handle uint32 }

// Type returns TypeRelease.
func (*Release) Type() Type { return TypeRelease }

func (m *Release) appendBody(b []byte) []byte { return le.AppendUint32(b, m.Handle) }

func (m *Release) decode(b []byte) error {
	if err := fixed(TypeRelease, b, 4, false); err != nil {
		return err
	}
	m.Handle = le.Uint32(b)
	return nil
}
