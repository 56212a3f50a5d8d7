package httpapi

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// upgrade hands the connection of a request over to the server of the wire protocol,
// which asks for a credential of its own. Browsers can't send such a request.
func (h *Handler) upgrade(w *recorder, r *http.Request) error {
	if !strings.EqualFold(r.Header.Get("Upgrade"), protocol.ALPN) || r.ProtoMajor != 1 {
		w.Header().Set("Upgrade", protocol.ALPN)
		return &statusError{http.StatusUpgradeRequired, "upgrade",
			errors.New("this is for clients of the wire protocol: send Upgrade: " + protocol.ALPN + " by HTTP/1.1")}
	}
	c, in, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	w.status = http.StatusSwitchingProtocols
	_ = c.SetDeadline(time.Now().Add(writeTimeout))
	_, err = c.Write([]byte("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " +
		protocol.ALPN + "\r\n\r\n"))
	if err != nil || in.Reader.Buffered() > 0 { // the client speaks only when it has the answer
		_ = c.Close()
		return nil
	}
	h.o.Wire(c)
	return nil
}
