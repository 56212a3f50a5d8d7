package server

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// restored describes the small files that a restore of a stream gets.
func (u *unattended) restored(name string) string {
	u.t.Helper()
	info, err := stream.ReadInfo(u.dir(name))
	u.check(err)
	b, err := bucket.Open(u.bucket, bucket.Options{})
	u.check(err)
	dest := filepath.Join(u.t.TempDir(), name)
	report, err := tier.Restore(u.t.Context(), b, fmt.Sprintf("%x", info.ID), dest, tier.Options{})
	u.check(err)
	r, err := stream.OpenReader(dest)
	u.check(err)
	consumers, err := r.Consumers()
	u.check(err, r.Close())
	d, err := dictionarytest.Open(dest)
	u.check(err)
	text := fmt.Sprint("end ", report.End, ", keep ", r.Info().Retention.KeepRecords, ", ", d.Texts()["sym"])
	for _, c := range consumers {
		text += fmt.Sprint(", ", c.Name, " ", c.Position.Seq)
	}
	return text
}

func TestChangesWithoutRecordsGoUpWithTheNextTail(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		u.create("a", 0)
		dir, settings := u.dir("a"), tier.Settings{URL: u.bucket, TailSeconds: 5}
		u.check(u.write("a", 3, settings, retention.Policy{KeepRecords: 100}).Close())
		u.serve(RegistryOptions{})
		u.pass(time.Minute)
		then := func(err error, want string) {
			u.t.Helper()
			u.check(err)
			u.pass(8 * time.Second)
			if got := u.restored("a"); got != want {
				u.t.Fatalf("restored %q, want %q", got, want)
			}
		}
		risk, err := stream.OpenConsumer(dir, "risk")
		u.check(err)
		then(risk.Commit(1), "end 3, keep 100, [], risk 1")
		then(risk.Commit(3), "end 3, keep 100, [], risk 3")
		then(risk.Reset(2), "end 3, keep 100, [], risk 2")
		d, err := dictionarytest.Open(dir)
		u.check(err)
		_, err = d.Learn(dir, "sym", "ACME")
		want := fmt.Sprint(d.Texts()["sym"])
		then(err, "end 3, keep 100, "+want+", risk 2")
		then(u.write("a", 0, settings, retention.Policy{KeepRecords: 200}).Close(), "end 3, keep 200, "+want+", risk 2")

		// A piece with records carries a removal, too.
		u.check(risk.Remove())
		then(u.write("a", 1, settings, retention.Policy{KeepRecords: 200}).Close(), "end 4, keep 200, "+want)
		audit, err := stream.OpenConsumer(dir, "audit")
		u.check(err, audit.Commit(4))
		then(u.write("a", 1, settings, retention.Policy{KeepRecords: 200}).Close(), "end 5, keep 200, "+want+", audit 4")
		then(audit.Commit(5), "end 5, keep 200, "+want+", audit 5")

		requests := fmt.Sprint(u.figures("a").Requests)
		then(audit.Commit(5), "end 5, keep 200, "+want+", audit 5")
		if now := fmt.Sprint(u.figures("a").Requests); now != requests {
			u.t.Errorf("committing the same position cost requests: %s after %s", now, requests)
		}
		then(audit.Remove(), "end 5, keep 200, "+want)
	})
}
