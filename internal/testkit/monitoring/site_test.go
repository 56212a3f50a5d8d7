//go:build unix

package monitoring

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/rig"
)

var ledgerctl = flag.String("ledgerctl", "", "the absolute path of the program")

// A site is a server or a cluster with TLS, and a Prometheus that scrapes it.
type site struct {
	*testing.T
	group      *rig.Group
	authority  *rig.Authority
	servers    []*rig.Process
	location   string
	prometheus string // its address
}

func newSite(t *testing.T, servers int) *site {
	g := rig.NewGroup(t.Context(), t.TempDir())
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(g.Logs())
		}
		if err := g.End(); err != nil {
			t.Error(err)
		}
	})
	wire, web, raft := g.Addresses(servers), g.Addresses(servers), g.Addresses(servers)
	s := &site{T: t, group: g, location: "ledger://" + strings.Join(wire, ",")}
	s.createCredentials()
	for _, dir := range []string{"data0", "bucket", "anchor"} {
		s.check(os.Mkdir(s.path(dir), 0o700))
	}
	s.ctl("evidence keygen signer")
	s.ctl("create data0/fills --field n:u64")
	s.ctl("tier set data0/fills --tail-every 5s file://" + s.path("bucket"))
	s.ctl("evidence init data0/fills --key signer.key --anchor anchor")
	const signing = "--evidence-key signer.key --anchor anchor"
	for i := range servers {
		dir, node := fmt.Sprint("data", i), "--node-ca ca.pem --node-cert node.pem --node-key node.key --node "+raft[i]
		switch {
		case servers == 1:
			node = ""
		case i == 0:
			s.ctl("cluster create", dir, node, signing)
		default:
			s.ctl("cluster join", dir, node, "--member", raft[0])
		}
		if node != "" {
			node += " --election-timeout 2s" // a busy machine must not cause elections
		}
		s.servers = append(s.servers, g.Start(command("serve", dir, node, signing, "--evidence-interval 1s --wire", wire[i],
			"--http", web[i], "--token-file token --cert server.pem --key server.key --client-ca clients.pem")...))
	}
	s.startPrometheus(web)
	s.awaitValue("sum(up)", servers)
	return s
}

func (s *site) createCredentials() {
	s.authority = s.newAuthority("ca.pem", 365)
	s.newAuthority("clients.pem", 365)
	s.issue("server", 365)
	s.issue("node", 365)
	s.group.Write("token", rig.Token)
	s.group.Env = []string{"LEDGER_TOKEN_FILE=token", "LEDGER_CA=ca.pem"}
}

func (s *site) newAuthority(file string, days int) *rig.Authority {
	authority, err := rig.NewAuthority(file, days)
	s.check(err)
	s.group.Write(file, string(authority.PEM))
	return authority
}

func (s *site) issue(name string, days int) { s.check(s.authority.Issue(s.path(name), days)) }
func (s *site) path(name string) string     { return filepath.Join(s.group.Dir, name) }

func (s *site) check(err error) {
	s.Helper()
	if err := errors.Join(err, s.group.Err()); err != nil {
		s.Fatal(err)
	}
}

func command(arguments ...string) []string {
	return append([]string{*ledgerctl}, strings.Fields(strings.Join(arguments, " "))...)
}

func (s *site) ctl(arguments ...string) {
	s.group.Finish(command(arguments...)...)
	s.check(nil)
}

// appendTo appends nine records, which span eight hours.
func (s *site) appendTo(stream string) {
	text := "ts,n\n"
	for n := range 9 {
		text += fmt.Sprintf("2026-10-12T0%d:00:00Z,%[1]d\n", n)
	}
	s.group.Run(text, command("append", s.location+"/"+stream)...)
	s.check(nil)
}

func (s *site) shipped(name string) string {
	text, err := os.ReadFile("../../../docs/operations/" + name)
	s.check(err)
	return string(text)
}

// startPrometheus gives it the shipped rules, with seconds in the place of minutes to wait for.
func (s *site) startPrometheus(targets []string) {
	rules := regexp.MustCompile(`for: \w+`).ReplaceAllString(s.shipped("ledger-alerts.yaml"), "for: 1s")
	sooner := strings.NewReplacer("_seconds > 600", "_seconds > 5", "_seconds > 900", "_seconds > 5", "> 300 +", "> 1 +",
		"[10m]) > 3", "[10m]) > 0")
	s.group.Write("rules.yaml", sooner.Replace(rules))
	s.group.Write("prometheus.yaml", `
global: {scrape_interval: 1s, evaluation_interval: 500ms}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: journals
    scheme: https
    tls_config: {ca_file: ca.pem}
    authorization: {credentials_file: token}
    static_configs:
      - targets: [`+strings.Join(targets, ", ")+"]\n")
	s.prometheus = s.group.Addresses(1)[0]
	s.group.Start("prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=samples",
		"--web.listen-address="+s.prometheus)
	s.check(nil)
}

type sample struct {
	Metric map[string]string
	Value  [2]any // a time and a number in a string
}

func (s *site) query(expression string) ([]sample, error) {
	response, err := http.Get("http://" + s.prometheus + "/api/v1/query?query=" + url.QueryEscape(expression))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var body struct {
		Error string
		Data  struct{ Result []sample }
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	if body.Error != "" {
		s.Fatalf("%s: %s", expression, body.Error)
	}
	return body.Data.Result, err
}

// await repeats a query until its result is right.
func (s *site) await(expression, want string, isRight func([]sample) bool) {
	s.Helper()
	poll.UntilNil(s, expression+" gives "+want, func() error {
		samples, err := s.query(expression)
		if err == nil && isRight(samples) {
			return nil
		}
		time.Sleep(200 * time.Millisecond) // the next scrape needs the processor
		return errors.Join(err, fmt.Errorf("got %v", samples))
	})
}

func (s *site) awaitValue(expression string, value int) {
	s.Helper()
	want := fmt.Sprint(value)
	s.await(expression, want, func(got []sample) bool { return len(got) == 1 && got[0].Value[1] == want })
}

func (s *site) awaitData(expression string) {
	s.Helper()
	s.await(expression, "a number", func(got []sample) bool {
		return slices.ContainsFunc(got, func(x sample) bool { return x.Value[1] != "NaN" })
	})
}

func (s *site) fires(alerts ...string) {
	s.Helper()
	for _, alert := range alerts {
		s.awaitData(`ALERTS{alertstate="firing", alertname="Ledger` + alert + `"}`)
		s.Log(alert)
	}
}

// awaitCalm waits until no alert fires, except the one that a busy machine can cause.
func (s *site) awaitCalm() {
	s.Helper()
	s.await(`ALERTS{alertname!~"LedgerSyncSlow|LedgerDiskFills"}`, "nothing", // those depend on the machine
		func(got []sample) bool { return len(got) == 0 })
}
