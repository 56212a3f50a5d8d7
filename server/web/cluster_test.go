//go:build browser

package web

import (
	"fmt"
	"net"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/cluster"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
)

// startNodes makes a cluster of three nodes, of which the first leads.
func startNodes(t *testing.T) (nodes []*cluster.Node, roots []string) {
	t.Helper()
	var addresses []string
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		root := filepath.Join(t.TempDir(), "node")
		o := cluster.Options{Listener: l, Service: fmt.Sprintf("10.0.0.%d:7481", i+1)}
		var n *cluster.Node
		if i == 0 {
			n, err = cluster.Create(root, o)
		} else {
			n, err = cluster.Join(t.Context(), root, cluster.JoinOptions{Members: addresses}, o)
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() }) // the test closes some
		nodes, roots, addresses = append(nodes, n), append(roots, root), append(addresses, l.Addr().String())
	}
	return nodes, roots
}

// TestCluster: the first screen shows a cluster's nodes, at the one that leads and at another,
// one that goes down, and that none leads any more.
func TestCluster(t *testing.T) {
	nodes, roots := startNodes(t)
	leads := serveWith(t, roots[0], server.RegistryOptions{Node: nodes[0]})
	follows := serveWith(t, roots[1], server.RegistryOptions{Node: nodes[1]})
	chrome := browser(t)
	b := open(t, chrome, leads, 1280)
	b.wait(`document.querySelector('main pre')?.textContent.includes('ledger://10.0.0.1:7481,10.0.0.2:7481,')`)
	b.wait(`document.querySelectorAll('section tbody tr').length === 3 &&
		[...document.querySelectorAll('section .badge')].every((e) => e.textContent === 'up') &&
		[...document.querySelectorAll('section td:nth-child(2)')].map((e) => e.textContent).join() === 'leader,voter,voter'`)
	b.check("cluster-empty-1280")
	if err := nodes[0].Create(t.Context(), "fills", cluster.StreamOptions{Schema: shapes.FillSchema()}); err != nil {
		t.Fatal(err)
	}
	b.wait(`document.querySelector('tbody a')`)

	other := open(t, chrome, follows, 390)
	other.wait(`document.querySelector('tbody a') && document.querySelector('section')?.textContent.includes('Node 1 at 10.0.0.1:7481 leads')`)
	other.check("cluster-follower-390")

	if err := nodes[2].Close(); err != nil {
		t.Fatal(err)
	}
	b.wait(`document.querySelector('section tbody tr:last-child .badge').textContent === 'down'`)
	b.check("cluster-down-1280")
	follows.away.Store(true)
	if err := nodes[1].Close(); err != nil {
		t.Fatal(err)
	}
	b.wait(`document.querySelector('section [role=alert]')`)
	b.check("cluster-no-leader-1280")
	b.do(chromedp.EmulateViewport(390, 800))
	b.check("cluster-no-leader-390")
}

// TestLaggingNode cuts a follower off from its cluster while a screen is open. Every screen then says so.
func TestLaggingNode(t *testing.T) {
	const behind = "this node was behind its cluster"
	nodes, roots := startNodes(t)
	must(t, nodes[0].Create(t.Context(), "orders", cluster.StreamOptions{Schema: shapes.OrderSchema()}))
	leads := serveWith(t, roots[0], server.RegistryOptions{Node: nodes[0]})
	(&tab{t: t, site: leads}).post("orders", orderHeader+"2026-10-12T16:00:00Z,4,limit,50,5,0,0,0,0\n")
	must(t, nodes[1].Barrier(t.Context()))
	b := open(t, browser(t), serveWith(t, roots[1], server.RegistryOptions{Node: nodes[1]}), 1280)
	b.goTo("#/orders/orders", "true")
	b.shows("td[data-label=Order]", "4")
	must(t, nodes[2].Close(), nodes[0].Close())
	b.mentions(".warnings", behind)
	b.check("lagging")
	for screen, figures := range map[string]string{
		"": "tbody a", "orders": ".tape td", "orders/book": ".depth td", "orders/storage": ".facts",
		"orders/consumers": ".empty", "orders/query?select=count()": ".rows td", "orders/order?id=4": ".answer",
	} {
		b.goTo("#/"+screen, fmt.Sprintf(`document.querySelector(%q)`, figures))
		b.mentions("main", behind)
	}
}
