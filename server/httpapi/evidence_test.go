package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// enableEvidence signs the stream trades.
func enableEvidence(t *testing.T, root string) (evidence.Options, evidence.Checkpoint) {
	private, _, err := evidence.GenerateKey("venue")
	key, err2 := evidence.ParseKey([]byte(private))
	s, err3 := stream.Open(filepath.Join(root, "trades"), stream.OpenOptions{})
	if err := errors.Join(err, err2, err3); err != nil {
		t.Fatal(err)
	}
	o := evidence.Options{Keys: []evidence.Key{key}}
	_, err2 = s.Alter(stream.Change{Durability: new(stream.Sealed)})
	c, err := evidence.Enable(t.Context(), s, o)
	if err := errors.Join(err2, err, s.Close()); err != nil {
		t.Fatal(err)
	}
	return o, c
}

func TestEvidenceRoutes(t *testing.T) {
	const trades = pathAPI + "/streams/trades"
	root := newRoot(t, 10)
	newOrders(t, root)
	o, signed := enableEvidence(t, root)
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	if got := a.get(trades + "/evidence/checkpoint"); got != signed.String() {
		t.Errorf("got %s, want %s", got, signed)
	}
	p, err := evidence.ParseProof([]byte(a.get(trades + "/evidence/proof?seq=7")))
	if err != nil {
		t.Fatal(err)
	}
	if r, err := p.Check(evidence.PublicKeys{o.Keys[0].Public}); err != nil || r.Record.Seq != 7 {
		t.Errorf("got %v, %v", r, err)
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, trades+"/evidence/proof", "")
	a.refused(http.StatusNotFound, "no_evidence", http.MethodGet, pathAPI+"/streams/orders/evidence", "")
	var v verification
	err = json.NewDecoder(a.do(http.MethodPost, trades+"/verify", "").Body).Decode(&v)
	if err != nil || !v.OK || v.Evidence == nil || v.Evidence.Verified != 10 || v.Evidence.Unanchored != 10 {
		t.Errorf("got %+v, %v", v, err)
	}
	if got := a.get(pathMetrics); !strings.Contains(got, `ledger_evidence_signer{stream="trades"} 0`) {
		t.Errorf("the metrics do not say that nobody signs:\n%s", got)
	}
}
