package wire

// Session precedes the Records of a Read that has a session, if theirs differs from the last one that either side
// sent. The client passes it to a later Read, together with the lineage.
//
//	offset size field
//	     0    8 id     see stream.Position.Session
type Session struct{ ID uint64 }

// Type returns TypeSession.
func (*Session) Type() Type { return TypeSession }

func (m *Session) appendBody(b []byte) []byte { return le.AppendUint64(b, m.ID) }

func (m *Session) decode(b []byte) error {
	if err := fixed(TypeSession, b, 8, false); err != nil {
		return err
	}
	m.ID = le.Uint64(b)
	return nil
}
