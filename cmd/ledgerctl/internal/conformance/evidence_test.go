package conformance

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/evidence"
)

const (
	signGroup  = "`evidence init`, `checkpoint`, `new-generation`"
	proveGroup = "`evidence status`, `log`, `prove`, `verify --against`"
)

// evidenceOperations use the stream "s", which keeps its evidence, so they end the fixture.
var evidenceOperations = []operation{
	{name: "evidence-sign", group: signGroup, last: true, plainOnly: true,
		cli: func(c *cell) result {
			if r := c.command("evidence init $S" + c.ownKey()); r.err != nil {
				return r
			}
			c.add("$S", c.model.upcoming(symbols))
			if c.hasPython() {
				appended(2)(c, c.appendInPython(c.model.upcoming(2)))
			}
			c.must("alter $S --capacity 32" + strings.Replace(c.ownKey(), "--key", "--evidence-key", 1))
			c.must("evidence new-generation $S --reason test" + c.ownKey())
			c.save("kept", "evidence checkpoint $S"+c.ownKey())
			return c.command("evidence status $S")
		},
		check: func(c *cell, r result) {
			c.ok(r.err)
			signed := 0
			for _, row := range r.rows {
				if signed += c.number(row["signed"]); row["generation"] != "2" || row["unsigned"] != "0" {
					c.Errorf("got %v", row)
				}
			}
			if signed != len(c.model.live()) {
				c.Errorf("%d of %d records are signed", signed, len(c.model.live()))
			}
		}},
	{name: "evidence-prove", group: proveGroup, last: true, cli: (*cell).audit,
		check: func(c *cell, r result) { c.ok(r.err) }},
}

// keyFile returns the private key of a signer, which it creates at the first call. All public keys are in keys.pub.
func (c *cell) keyFile(name string) string {
	path := filepath.Join(c.base, name+".key")
	if _, err := os.Stat(path); err != nil {
		private, public, err := evidence.GenerateKey(name)
		c.ok(err)
		c.write(name+".key", private)
		others, _ := os.ReadFile(filepath.Join(c.base, "keys.pub")) // absent at first
		c.write("keys.pub", string(others)+public+"\n")
	}
	return path
}

func (c *cell) nodeEvidence(i int) evidence.Options {
	text, err := os.ReadFile(c.keyFile(fmt.Sprint("node", i)))
	c.ok(err)
	key, err := evidence.ParseKey(text)
	c.ok(err)
	return evidence.Options{Keys: []evidence.Key{key}}
}

// ownKey returns the flag with which a command signs. Servers have their own keys.
func (c *cell) ownKey() string {
	if c.location != directory {
		return ""
	}
	return " --key " + c.keyFile("venue")
}

// save writes a command's output to a file in $TMP, and returns it.
func (c *cell) save(name, line string) string {
	p := c.spawn(os.DevNull, line)
	defer p.cancel()
	<-p.done
	c.ok(p.err)
	c.write(name, p.stdout.text())
	return p.stdout.text()
}

// audit enables evidence, and then uses only what a reader may.
func (c *cell) audit() result {
	if c.location == readOnly {
		c.must("evidence init $DIR --key " + c.keyFile("venue"))
	} else {
		c.must("evidence init $S" + c.ownKey())
	}
	c.holdsModel()
	const trust = " --against $TMP/kept --pubkey $TMP/keys.pub"
	kept := c.save("kept", "evidence checkpoint $S --latest")
	// This record is in the bucket, if there is one. These columns have the same names in all schema versions.
	columns := "seq,ts,order,px,fee"
	if c.hasIDs {
		columns += ",uid"
	}
	if c.hasIDs && !c.evolved() {
		columns += ",client_order_id"
	}
	first := c.must("dump $S$PART --limit 1 $FRESH --columns " + columns).table
	c.save("proof", "evidence prove $S$PART "+first.rows[0]["seq"]+" --against $TMP/kept")
	c.equal(c.command("evidence check $TMP/proof"+trust), first)
	c.save("proof", "evidence prove $S$PART --since $TMP/kept")
	c.must("evidence check $TMP/proof" + trust)
	if log := c.must("evidence log $S"); log.rows[0]["kind"] != "start" {
		c.Errorf("the audit log begins with %v", log.rows[0])
	}
	if c.location != directory {
		response, err := c.send(http.MethodGet, "/evidence/checkpoint", "")
		c.ok(err)
		text, err := io.ReadAll(response.Body)
		c.ok(err)
		c.ok(response.Body.Close())
		if got, want := strings.Count(string(text), "ledger/"), strings.Count(kept, "ledger/"); got != want {
			c.Errorf("HTTP returned %d checkpoints, want %d: %s", got, want, text)
		}
	}
	c.must("verify $S --skip-tiered" + trust)
	return c.command("verify $S" + trust)
}
