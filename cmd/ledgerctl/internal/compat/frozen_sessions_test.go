//go:build unix

package compat

import (
	"context"
	"encoding/hex"
	"errors"
	"net"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	serving "example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func TestFrozenClusterSessions(t *testing.T) {
	alsoOfRelease(t, "84b67b8-sessions", checkClusterSessions)
}

func checkClusterSessions(t *testing.T, p program) {
	root := filepath.Join(p.dir, "node")
	if address, err := cluster.ListenAddress(root); err != nil || address != "127.0.0.1:25001" {
		t.Errorf("the node listened on %q, %v", address, err)
	}
	n, err := cluster.Open(root, cluster.Options{Listen: "127.0.0.1:0"})
	check(t, err)
	for _, id := range []stream.ProducerID{{1}, {2}} { // the first is in the checkpoint, the second in the log
		fills, o := n.Pin("fills", [16]byte{}), cluster.SessionOptions{Producer: id, Instance: [16]byte{1}}
		if _, err := fills.OpenSession(t.Context(), o); !errors.Is(err, cluster.ErrFenced) {
			t.Errorf("producer %d, old instance: got %v, want ErrFenced", id[0], err)
		}
		o.Instance = [16]byte{2}
		s, err := fills.OpenSession(t.Context(), o)
		if check(t, err); s.Newest() != 1 {
			t.Errorf("producer %d: newest batch %d, want 1", id[0], s.Newest())
		}
	}
	check(t, n.Close())
	p.expectRecords("node/fills", 0, 500)
}

func TestFrozenOwners(t *testing.T) {
	for commit, fenced := range map[string]string{
		"84b67b8": "00fa3cb87c8ec2fc3c1ed36e9bdeb655",
		"d54550d": "7ab1643c137cd15a746dd134b158b1a5",
	} {
		t.Run(commit, func(t *testing.T) { checkOwners(t, unpack(t, commit+"-sessions"), fenced) })
	}
}

// checkOwners requires that the instance with the ID fenced, in hexadecimal, stays fenced.
func checkOwners(t *testing.T, p program, fenced string) {
	registry, err := serving.OpenRegistry(filepath.Join(p.dir, "served"), serving.RegistryOptions{})
	check(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	s := serving.New(registry, serving.Options{Access: serving.TokenAccess("frozen")})
	go func() { _ = s.Serve(l) }()
	c, err := net.Dial("tcp", l.Addr().String())
	check(t, err)
	old, err := hex.DecodeString(fenced)
	check(t, err)
	hello := protocol.Append(nil, 0, &protocol.Hello{Least: protocol.Version, Greatest: protocol.Version, Token: "frozen"})
	_, err = c.Write(protocol.Append(hello, 1, &protocol.Open{Name: "fills", Producer: [16]byte{1}, Instance: [16]byte(old)}))
	check(t, err)
	var refusal protocol.Error
	for in := framing.NewReader(c, 4096); refusal.Code == 0; {
		h, body, err := in.Frame(protocol.BodyMax)
		if check(t, err); h.Request == 1 {
			check(t, protocol.Decode(h, body, &refusal))
		}
	}
	if !errors.Is(&refusal, wire.ErrFenced) {
		t.Errorf("old instance: got %v, want ErrFenced", &refusal)
	}
	check(t, errors.Join(c.Close(), s.Shutdown(context.Background()), registry.Close()))
	p.expectRecords("served/fills", 0, 500)
	p.run("verify served/fills")
}
