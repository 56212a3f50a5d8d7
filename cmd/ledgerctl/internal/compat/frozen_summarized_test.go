//go:build unix

package compat

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenSummarized has the signed stream fills. Before its signer saved the summary, it changed its key and dropped
// the first 256 records. About 100 checkpoints follow the summary.
const frozenSummarized = "c68f28e3-summarized"

const summaryFile = "fills/evidence/summary"

// A signer that had to read so long a log saves a new summary. So an unchanged summary is one that it has used.
func TestFrozenSummary(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenSummarized)
	frozen := p.read(summaryFile)
	signature, body := frozen[:ed25519.SignatureSize], frozen[ed25519.SignatureSize:]
	verifier, err := note.NewVerifier(strings.TrimSpace(p.read("venue.pub")))
	check(t, err)
	message := fmt.Appendf(nil, "ledger-summary 1 %x\n", sha256.Sum256([]byte(body)))
	if !verifier.Verify(message, []byte(signature)) {
		t.Fatal("the summary does not have version 1")
	}

	p.expect("evidence prove fills 401 --against fills.checkpoint", p.read("record.proof"))
	p.appendRecords("fills"+signWithVenue, stored, extended)
	if p.read(summaryFile) != frozen {
		t.Error("the signer has replaced the summary")
	}
	p.expectRecords("fills", 256, extended)
	p.expectReport("fills", "fills", 0, `"verified": "744"`)
	p.write("since.proof", p.run("evidence prove fills --since early.checkpoint"))
	p.run("evidence check since.proof --pubkey venue.pub --against early.checkpoint")

	p = unpack(t, frozenSummarized)
	p.corrupt(summaryFile, 0, 1)
	unusable := p.read(summaryFile)
	p.appendRecords("fills"+signWithVenue, stored, extended)
	if p.read(summaryFile) == unusable {
		t.Error("the signer keeps an unusable summary too, so this test shows nothing")
	}
}
