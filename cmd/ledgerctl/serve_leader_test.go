//go:build unix

package main

import (
	"net/http"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
)

func TestFollowerNamesLeaderURL(t *testing.T) {
	t.Run("default", func(t *testing.T) { checkLeaderURL(t, "") })
	t.Run("advertised", func(t *testing.T) { checkLeaderURL(t, "https://node1.invalid/ledger") })
}

func checkLeaderURL(t *testing.T, advertised string) {
	t.Helper()
	const path = "/api/v1/streams/orders/records"
	root, first, leaderAt, followerAt := t.TempDir(), ports.Reserve(t), ports.Reserve(t), ports.Reserve(t)
	token := writePrivate(t, root, "token", "test-token")
	t.Setenv("LEDGER_TOKEN_FILE", token)
	want, flags := "http://"+leaderAt, []string{"--token-file", token, "--http", leaderAt}
	if advertised != "" {
		want, flags = advertised, append(flags, "--advertise-http", advertised+"/")
	}
	run(t, "create", root+"/a/orders", "--field", "id:u64")
	run(t, "cluster", "create", root+"/a", "--node", first)
	defer startServe(t, root+"/a", flags...).stop()
	run(t, "cluster", "join", root+"/b", "--node", ports.Reserve(t), "--member", first, "--learner")
	defer startServe(t, root+"/b", "--token-file", token, "--http", followerAt).stop()

	post := func(address, host string) (status int, location string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+address+path,
			strings.NewReader("ts,id\n1,1\n"))
		if err != nil {
			t.Fatal(err)
		}
		r.Host, r.Header = host, http.Header{"Authorization": {"Bearer test-token"}, "Content-Type": {"text/csv"}}
		res, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = res.Body.Close() }()
		return res.StatusCode, res.Header.Get("Location")
	}
	var status int
	var location string
	poll.Until(t, "the follower knows the leader's address", func() bool {
		status, location = post(followerAt, "")
		return location != ""
	})
	if status != http.StatusMisdirectedRequest || location != want+path {
		t.Errorf("the follower responded %d with the location %q", status, location)
	}
	if status, _ := post(leaderAt, strings.Split(want, "/")[2]); status != http.StatusOK {
		t.Errorf("the leader responded %d under its advertised name", status)
	}
}
