// Package protocol has the frames that a ledger's clients and servers exchange over
// TCP, as docs/spec/wire.md defines them: byte for byte, for any language.
//
// It works on bytes and opens nothing: package server and package client do the
// reading and writing. Decoding never allocates more than the frame it was given.
package protocol

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"example.com/ledger/wire"
)

// Version is the protocol's version that this package speaks.
const Version = 2

const (
	// ALPN is the protocol's name in TLS, and in HTTP's Upgrade.
	ALPN = "ledger/1"
	// UpgradePath is where a server of the HTTP API begins to speak the protocol, for
	// clients that reach nothing else.
	UpgradePath = "/api/v1/wire"
)

// Limits of a frame's body in bytes.
const (
	BodyMax      = 8 << 20 // of any frame
	HelloBodyMax = 4 << 10 // before the server has accepted a Hello
)

// CreditDefault is how many bytes of appends a connection may send, and how many
// bytes of results a call may be answered with, before a Grant.
const CreditDefault = 1 << 20

// HeaderSize is the length of what begins a frame, in bytes. Little-endian:
//
//	offset size field    constraint
//	     0    4 length   of the body, at most BodyMax
//	     4    1 type     see Type
//	     5    1 flags    zero
//	     6    2 zero
//	     8    8 request  0 for the connection, else rising from 1
const HeaderSize = 16

// A Type says what a frame is. They are on the wire: never renumber one. A peer
// passes over unknown ones from OptionalTypes on, and ends the connection at others.
type Type uint8

// The types. The numbers 7 to 10 and 26 are retired.
const (
	TypeHello    Type = 1
	TypeWelcome  Type = 2
	TypeOpen     Type = 3
	TypeOpened   Type = 4
	TypeAppend   Type = 5
	TypeAppended Type = 6
	TypeEnd      Type = 11
	TypeCancel   Type = 12
	TypeGrant    Type = 13
	TypePing     Type = 14
	TypePong     Type = 15
	TypeGoAway   Type = 16
	TypeError    Type = 17
	TypeCommit   Type = 18
	TypeStats    Type = 19
	TypeManage   Type = 20
	TypeSpan     Type = 21
	TypeLearn    Type = 22
	TypeCall     Type = 23
	TypeResult   Type = 24
	TypeRelease  Type = 25
	TypeUnique   Type = 27

	TypeAppendGroup   Type = 28
	TypeAppendedGroup Type = 29

	OptionalTypes Type = 128
	TypeNumbers   Type = 130
)

var typeNames = [...]string{
	TypeHello: "Hello", TypeWelcome: "Welcome", TypeOpen: "Open", TypeOpened: "Opened", TypeAppend: "Append",
	TypeAppended: "Appended",
	TypeEnd:      "End", TypeCancel: "Cancel", TypeGrant: "Grant", TypePing: "Ping", TypePong: "Pong",
	TypeGoAway: "GoAway", TypeError: "Error", TypeCommit: "Commit", TypeStats: "Stats",
	TypeManage: "Manage", TypeSpan: "Span", TypeLearn: "Learn",
	TypeCall: "Call", TypeResult: "Result", TypeRelease: "Release",
	TypeUnique: "Unique", TypeAppendGroup: "AppendGroup", TypeAppendedGroup: "AppendedGroup",
	TypeNumbers: "Numbers",
}

// String returns the type's name in docs/spec/wire.md.
func (t Type) String() string {
	if int(t) < len(typeNames) && typeNames[t] != "" {
		return typeNames[t]
	}
	return fmt.Sprintf("type %d", uint8(t))
}

func malformed(t Type, format string, args ...any) error {
	return fmt.Errorf("%w: %v: %s", wire.ErrProtocol, t, fmt.Sprintf(format, args...))
}

// A Header begins a frame.
type Header struct {
	Length  uint32 // of the body, in bytes
	Type    Type
	Request uint64
}

var le = binary.LittleEndian

func (h Header) put(b []byte) {
	le.PutUint32(b, h.Length)
	b[4], b[5], b[6], b[7] = byte(h.Type), 0, 0, 0
	le.PutUint64(b[8:], h.Request)
}

// DecodeHeader reads the HeaderSize bytes that begin a frame, whose body may have
// at most limit bytes: check it before memory is taken for the body. The error is
// ErrProtocol.
func DecodeHeader(b []byte, limit int) (Header, error) {
	h := Header{Length: le.Uint32(b), Type: Type(b[4]), Request: le.Uint64(b[8:HeaderSize])}
	switch {
	case uint64(h.Length) > uint64(limit):
		return Header{}, malformed(h.Type, "a body of %d bytes, and at most %d are allowed", h.Length, limit)
	case b[5] != 0 || b[6] != 0 || b[7] != 0:
		return Header{}, malformed(h.Type, "flags or reserved bytes are not zero")
	case h.Type == 0:
		return Header{}, malformed(h.Type, "no such type")
	}
	return h, nil
}

// A Message is the body of a frame.
type Message interface {
	// Type returns the frame's type.
	Type() Type
	// appendBody appends the body. A message with a checksum leaves it zero.
	appendBody(b []byte) []byte
	// decode reads a body of the right type. What it keeps of it is not copied.
	decode(body []byte) error
}

// Append appends the frame of a message to b. Its body must not have more than
// BodyMax bytes.
func Append(b []byte, request uint64, m Message) []byte {
	at := len(b)
	b = append(b, make([]byte, HeaderSize)...)
	b = m.appendBody(b)
	Seal(b[at:], m.Type(), request)
	return b
}

// Seal puts the header before a body that is complete but for its checksum:
// frame is HeaderSize bytes, then the body.
func Seal(frame []byte, t Type, request uint64) {
	Header{Length: uint32(len(frame) - HeaderSize), Type: t, Request: request}.put(frame)
	if t.summed() {
		le.PutUint32(frame[HeaderSize:], sum(frame[:HeaderSize], frame[HeaderSize:]))
	}
}

// summed reports whether bodies of the type begin with a checksum.
func (t Type) summed() bool {
	return t == TypeAppend || t == TypeCall || t == TypeResult || t == TypeAppendGroup
}

// sum is the CRC-32/IEEE of a frame without the four bytes that hold it.
func sum(header, body []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(header), crc32.IEEETable, body[4:])
}

// Decode reads the body of a frame into m, which must be of the header's type.
// Slices of m are parts of body. Errors: ErrProtocol, ErrChecksum.
func Decode(h Header, body []byte, m Message) error {
	if h.Type != m.Type() || len(body) != int(h.Length) {
		return malformed(h.Type, "a body of %d bytes, want a %v of %d", len(body), m.Type(), h.Length)
	}
	if h.Type.summed() {
		var header [HeaderSize]byte
		h.put(header[:])
		if len(body) < 4 || le.Uint32(body) != sum(header[:], body) {
			return fmt.Errorf("%w: %v, request %d", wire.ErrChecksum, h.Type, h.Request)
		}
	}
	return m.decode(body)
}

// fixed checks the length of a body whose first n bytes are fields, and which has
// more after them or not.
func fixed(t Type, body []byte, n int, more bool) error {
	if len(body) < n || len(body) > n && !more {
		return malformed(t, "a body of %d bytes, and its fields have %d", len(body), n)
	}
	return nil
}
