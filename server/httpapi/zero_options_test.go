package httpapi

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/wire"
)

func TestZeroOptionsAdmitNobody(t *testing.T) {
	t.Parallel()
	for _, access := range []*server.Access{nil, server.NoAuth()} {
		var s *server.Server
		o := Options{Access: access, Wire: func(c net.Conn) { s.ServeConn(c) }}
		a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, o)
		s = server.New(a.h.registry, server.Options{Access: access})
		for _, path := range []string{"/api/v1/streams", "/metrics"} {
			response := httptest.NewRecorder()
			a.h.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
			if refused := response.Code == http.StatusUnauthorized; refused != (access == nil) {
				t.Errorf("with %v, %s gives %d", access, path, response.Code)
			}
		}
		c, err := client.Dial(t.Context(), a.url, client.Options{})
		if err == nil {
			err = c.Close()
		}
		if errors.Is(err, wire.ErrUnauthorized) != (access == nil) || (access != nil && err != nil) {
			t.Errorf("with %v, the wire protocol gives %v", access, err)
		}
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	}
}
