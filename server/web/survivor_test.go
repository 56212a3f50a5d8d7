//go:build browser

package web

import (
	"errors"
	"net"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
)

// TestWithoutQuorum: a follower shows its cluster while it cannot confirm that there are no streams,
// and its streams after it has restarted alone.
func TestWithoutQuorum(t *testing.T) {
	chrome := browser(t)
	for _, hasStream := range []bool{false, true} {
		nodes, roots := startNodes(t)
		var err error
		shows := `document.querySelector('main').textContent.includes('cannot confirm')`
		if hasStream {
			err = nodes[0].Create(t.Context(), "fills", cluster.StreamOptions{Schema: shapes.FillSchema()})
			shows = `document.querySelector('tbody a')?.textContent === 'fills'`
		}
		l, listenErr := net.Listen("tcp", "127.0.0.1:0")
		err = errors.Join(err, listenErr, nodes[1].Barrier(t.Context()),
			nodes[1].Close(), nodes[2].Close(), nodes[0].Close())
		if err != nil {
			t.Fatal(err)
		}
		alone, err := cluster.Open(roots[1], cluster.Options{Listener: l})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = alone.Close() })
		b := open(t, chrome, serveWith(t, roots[1], server.RegistryOptions{Node: alone}), 1280)
		b.wait(shows + ` && document.querySelector('section [role=alert]')`)
		if hasStream {
			b.eval(`void import('./api.js').then((api) => api.get('streams/fills/query')).then((r) => window.got = r)`)
			b.wait(`window.got?.notes.some((note) => note.includes('no quorum since it started'))`)
		}
	}
}
