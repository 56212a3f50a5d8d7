//go:build unix

package main

import (
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// reloadSite returns a machine with the manual's certificate and token, and a stream s of one record.
func reloadSite(t *testing.T) *machine {
	longtest.SlowSequential(t)
	s := newSite(t)
	m := s.machines[0]
	m.run(s.block("Start three nodes", 0) + `ledgerctl create data/s --field qty:u32
		printf 'ts,qty\n1s,71\n' | ledgerctl append data/s`)
	s.preamble += "export LEDGER_CA=ca.pem\n"
	return m
}

const serveWithTLS = "ledgerctl serve data --wire $WIRE --http $HTTP --cert cert.pem --key key.pem "

// follow starts a tail of s with some variables, and waits for its first record. It writes to the file NAME.out.
func (m *machine) follow(name, variables, location string) {
	tail := &machine{site: m.site, dir: m.dir, wire: m.wire, http: m.http}
	m.await(variables + " ledgerctl ls " + location)
	tail.serve("env " + variables + " ledgerctl tail " + location + "/s --follow >" + name + ".out 2>&1")
	m.site.t.Cleanup(tail.kill)
	m.await("grep ,71 " + name + ".out")
}

func (m *machine) reload(logged string) {
	m.site.check(m.server.Process.Signal(syscall.SIGHUP))
	m.await("grep '" + logged + "' log")
}

func TestReloadToken(t *testing.T) {
	m := reloadSite(t)
	m.run("cp -p token leaked")
	m.serve(serveWithTLS + "--token-file token")
	m.follow("leaked", "LEDGER_TOKEN_FILE=leaked", "ledger://$WIRE")
	m.follow("renewed", "LEDGER_TOKEN_FILE=token", "ledger://$WIRE")
	m.run(": > token")
	m.reload("not reloaded.*has no token")
	m.run("LEDGER_TOKEN_FILE=leaked ledgerctl ls ledger://$WIRE; echo renewed > token")
	m.reload("msg=reloaded.*cert.pem key.pem token")
	m.run(`printf 'ts,qty\n2s,72\n' | LEDGER_TOKEN_FILE=token ledgerctl append ledger://$WIRE/s`)
	m.await("grep ,72 renewed.out; grep LEDGER_TOKEN_FILE leaked.out")
	m.exits(1, "grep ,72 leaked.out")
}

func TestReloadClientAuthority(t *testing.T) {
	m := reloadSite(t)
	m.run(`for name in old new; do
			openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -nodes \
				-subj /CN=$name -addext subjectAltName=URI:ledger:desk -keyout $name.key -out $name.pem
		done
		cp old.pem clients.pem; cp old.pem own.pem; cp old.key own.key
		umask 077; echo 'desk cert admin *' > access`)
	as := func(name string) string {
		return "LEDGER_CLIENT_CERT=" + name + ".pem LEDGER_CLIENT_KEY=" + name + ".key"
	}
	m.serve(serveWithTLS + "--access access --client-ca clients.pem")
	m.follow("wire", as("old"), "ledger://$WIRE")
	m.follow("http", as("old"), "https://$HTTP")
	m.follow("renewed", as("own"), "ledger://$WIRE")
	m.run("cp new.pem own.pem; cp new.key own.key; cp new.pem clients.pem")
	m.reload("msg=reloaded.*clients.pem")
	m.run(`printf 'ts,qty\n2s,72\n' | ` + as("new") + " ledgerctl append https://$HTTP/s")
	m.await("grep ,72 renewed.out; grep LEDGER_CLIENT_CERT wire.out; grep LEDGER_CLIENT_CERT http.out")
}
