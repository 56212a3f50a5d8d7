//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
)

const frozenAudited = "d54550d-audited"

// expectReport verifies a stream against a checkpoint, and requires an exit code and texts in the JSON report.
func (p program) expectReport(args, checkpoint string, code int, texts ...string) {
	p.t.Helper()
	report := p.pipe("", "verify --format json --pubkey venue.pub --against "+checkpoint+".checkpoint "+args, code)
	for _, text := range texts {
		if !strings.Contains(report, text) {
			p.t.Errorf("verify %s lacks %q:\n%s", args, text, report)
		}
	}
}

// The stream early had tiered records before it had evidence, and late did not. Both have three schema versions.
func TestFrozenTieredAndAlteredEvidence(t *testing.T) {
	longtest.SlowSequential(t)
	for _, name := range []string{"early", "late"} {
		p := unpack(t, frozenAudited)
		p.expectReport(name+" --skip-tiered", name, 0, `"verified": "888"`)
		p.expectReport("copies/"+name+" --skip-tiered", name, 0, `"verified": "888"`)
		p.expectReport("copies/"+name+"-whole", name, 0, `"verified": "1400"`)
		p.expect("evidence check "+name+".proof --pubkey venue.pub", "seq,ts,px,qty,taker_acct,sym,side,fee\n"+
			"801,2023-11-14T22:15:01.000000000Z,102.37,3,3,SYM2,0,0.05\n")
		p.run("evidence check " + name + "-since.proof --pubkey venue.pub --against " + name + ".checkpoint")
		p.run("tier restore file://$PWD/bucket restored --stream " + name)
		p.expectReport("restored", name, 0)

		const key = " --evidence-key venue.key"
		p.run("tier set " + name + " file://$PWD/bucket" + key) // the stored URL is absolute
		p.run("alter " + name + " --rename qty=size" + key)
		p.run("retain " + name + " --before-seq 700 --yes" + key)
		p.expectReport(name, name, 0, `"verified": "1400"`, "from version 1 to 4")
	}
}

func TestFrozenEvidenceExplainsNoOtherTiering(t *testing.T) {
	longtest.Sequential(t)
	for _, name := range []string{"early", "late"} {
		p := unpack(t, frozenAudited)
		path := filepath.Join(name, metafile.DropsFile)
		b, err := os.ReadFile(filepath.Join(p.dir, path))
		check(t, err)
		drops, err := metafile.DecodeDrops(path, b)
		check(t, err)
		b, err = drops.Add(metafile.Drop{From: 700, To: 956, Reason: metafile.ReasonTiered}).Encode()
		check(t, err)
		p.write(path, string(b))
		check(t, os.Remove(filepath.Join(p.dir, name, "00000000000000000700.seg")))
		p.write("newest.checkpoint", p.run("evidence checkpoint --latest "+name))
		p.expectReport(name+" --skip-tiered", "newest", 3, "700 to 955 are missing and listed as tiered")
	}
}

// That release saved no hashes for the end of a backup, so the last records before it cannot be checked.
func TestFrozenOvertakenBackup(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, frozenAudited)
	p.expectReport("copies/overtaken", "overtaken", 0, `"verified": "912"`, "512 to 699 are not verified")
}

func TestFrozenSchemaVersionThatWasAdopted(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, frozenAudited)
	p.expectReport("adopted", "adopted", 0, "the signer found version 2")
	p.expectReport("adopted", "before", 3, "version 2 of the schema was added without an entry")
}
