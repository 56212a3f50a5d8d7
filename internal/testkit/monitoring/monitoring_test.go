//go:build unix

package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestPrometheus(t *testing.T) {
	if *ledgerctl == "" {
		t.Skip("tier: make test-monitoring builds the program")
	}
	for name, servers := range map[string]int{"server": 1, "cluster": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, servers)
			s.ctl("create", s.location+"/quiet --field n:u64")
			s.ctl("consumers", s.location+"/quiet --name risk --hold 10")
			s.checkPanels()
			s.awaitCalm()
			s.expireCertificates()
			s.freezeServer()
			s.appendTo("quiet")
			s.killAll()
			s.fires("ConsumerStopped", "ConsumerLate", "ConsumerFallsBehind")
			s.loseBucketAndAnchor()
			if s.isCluster() {
				s.disturbNodes()
			}
			s.group.Write("data0/quiet/consumers/risk.json", "garbage")
			s.fires("Unreadable")
		})
	}
}

func (s *site) isCluster() bool { return len(s.servers) > 1 }

// checkPanels requires data for every query of the dashboard, and each record to count once.
func (s *site) checkPanels() {
	s.awaitValue(`count(ledger_up{stream="quiet"})`, len(s.servers)) // a rate needs a sample from before
	s.appendTo("fills")
	s.ctl("seal", s.location+"/fills")
	s.awaitValue("sum(ledger_appended_records_total)", 9*len(s.servers))
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	variables := strings.NewReplacer("$stream", ".*", "$__rate_interval", "5m")
	s.check(json.Unmarshal([]byte(variables.Replace(s.shipped("ledger-dashboard.json"))), &dashboard))
	for _, panel := range dashboard.Panels {
		if strings.HasPrefix(panel.Title, "Cluster:") && !s.isCluster() {
			continue
		}
		for _, target := range panel.Targets {
			if !strings.Contains(target.Expr, "backup_timestamp") { // a stream that has no backup has no such series
				s.awaitData(target.Expr)
			}
		}
		if panel.Title == "Records" {
			s.awaitValue(panel.Targets[0].Expr, 9)
		}
	}
}

func (s *site) expireCertificates() {
	renew := func(days int) {
		s.issue("server", days)
		s.issue("node", days)
		s.newAuthority("clients.pem", days)
		s.servers[0].Signal(syscall.SIGHUP)
	}
	renew(13)
	s.awaitValue(`count(ALERTS{alertname="LedgerCertificateExpires", use=~"server|client-ca"})`, 2)
	if s.isCluster() {
		s.fires("NodeCertificateExpires")
	}
	renew(15)
	s.awaitCalm()
}

func (s *site) freezeServer() {
	last := s.servers[len(s.servers)-1]
	last.Signal(syscall.SIGSTOP)
	s.fires("Down")
	if s.isCluster() {
		s.fires("PeerDown")
	}
	last.Signal(syscall.SIGCONT)
	s.awaitValue(`absent(ALERTS{alertname=~".*Down"})`, 1)
}

// killAll kills one server after the other, and then starts them again.
func (s *site) killAll() {
	for i, server := range s.servers {
		server.Kill()
		s.awaitValue(`count(ALERTS{alertstate="firing", alertname="LedgerDown"})`, i+1)
		if i == 1 {
			s.fires("NoLeader")
		}
	}
	s.fires("AllDown")
	s.awaitValue(`absent(ALERTS{alertname=~"LedgerConsumer.*"})`, 1) // so any later one is from after the restart
	for _, server := range s.servers {
		server.Restart()
	}
	s.awaitValue(`absent(ALERTS{alertname=~".*Down|LedgerNoLeader"})`, 1)
}

func (s *site) loseBucketAndAnchor() {
	s.awaitData("ledger_tier_recovery_age_seconds > 0")
	for _, dir := range []string{"bucket", "anchor"} {
		s.check(os.Rename(s.path(dir), s.path(dir+".lost")))
	}
	s.appendTo("fills")
	s.ctl("seal", s.location+"/fills")
	s.fires("TierLag", "TierFailing", "TierRecoveryStale", "EvidenceFailing", "EvidenceUnanchored")
	s.check(os.Rename(s.path("anchor.lost"), s.path("anchor"))) // no server starts without it
}

func (s *site) disturbNodes() {
	for i := range 6 {
		s.ctl("cluster lead", s.location, fmt.Sprint(1+i%2))
	}
	s.fires("LeaderFlapping")
	s.servers[2].Kill()
	s.check(s.newAuthority("stranger.pem", 365).Issue(s.path("node"), 365))
	s.servers[2].Restart()
	s.fires("NodeTLSFailing")
}
