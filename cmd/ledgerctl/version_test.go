//go:build unix

package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestVersion(t *testing.T) {
	file, err := os.ReadFile("../../VERSION")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.TrimSpace(string(file))
	got := run(t, "--version")
	if !regexp.MustCompile(`^ledgerctl ` + regexp.QuoteMeta(want) + `[ ,]`).MatchString(got) {
		t.Errorf("--version prints %q, want %s", got, want)
	}

	token, tokenFile := strings.Repeat("5a", 32), filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(tokenFile, []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	s := startServe(t, t.TempDir(), "--token-file", tokenFile)
	metrics := getWithToken(t, regexp.MustCompile(`http://[^/]+/`).FindString(s.curl)+"metrics", token)
	s.stop()
	if !strings.Contains(metrics, "\nledger_build_info{version=\""+want+"\"} 1\n") {
		t.Errorf("the metrics lack the version %s:\n%s", want, metrics)
	}
	if !regexp.MustCompile(`starting.* version="?` + regexp.QuoteMeta(want)).MatchString(s.log.String()) {
		t.Errorf("the log lacks the version %s:\n%s", want, &s.log)
	}
}

func getWithToken(t *testing.T, url, token string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
