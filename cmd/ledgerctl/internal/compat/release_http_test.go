//go:build compat && unix

package compat

import (
	"io"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// request sends "METHOD PATH" and returns the body of a response with the given status.
func (s server) request(t *testing.T, line, body string, status int) string {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.http+path, strings.NewReader(body))
	check(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if body != "" {
		req.Header.Set("Content-Type", "text/csv")
	}
	resp, err := http.DefaultClient.Do(req)
	check(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	check(t, err)
	if resp.StatusCode != status {
		t.Fatalf("%s: %s, want %d\n%s", line, resp.Status, status, b)
	}
	return string(b)
}

var label = regexp.MustCompile(`(\w+)="`)

// addMetrics records the names, types and labels of Ledger's metrics.
func (f facts) addMetrics(t *testing.T, s server) {
	for line := range strings.SplitSeq(s.request(t, "GET /metrics", "", http.StatusOK), "\n") {
		if strings.HasPrefix(line, "# TYPE ledger_") {
			f[line] = true
		} else if name, labels, _ := strings.Cut(line, "{"); strings.HasPrefix(name, "ledger_") {
			for _, m := range label.FindAllStringSubmatch(labels, -1) {
				f.add("metric %s has label %s", name, m[1])
			}
		}
	}
}

// The server builds its router and its OpenAPI description from one table, so the description
// has every route, parameter, header and media type.
func TestReleaseRoutes(t *testing.T) {
	t.Parallel()
	compare(t, func(p program, f facts) {
		f.addJSON(t, "OpenAPI", p.serve(".").request(t, "GET /api/v1/openapi.json", "", http.StatusOK), values)
		// The changelog lists this parameter among the removals.
		maps.DeleteFunc(f, func(fact string, _ bool) bool { return strings.Contains(fact, "book.get.parameters[at]") })
	})
}

func TestReleaseResponses(t *testing.T) {
	t.Parallel()
	const streams = "/api/v1/streams"
	compare(t, func(p program, f facts) {
		p.createStreams("data", "")
		p.fillStreams("data", facts{})
		s := p.serve("data")
		observe := func(line, body string, status int) {
			f.addJSON(t, line, s.request(t, line, body, status), shape)
		}
		observe("POST "+streams+"/fills/records?raw=1", records(stored, stored+2), http.StatusOK)
		observe("GET "+streams+"/absent", "", http.StatusNotFound)
		observe("GET "+streams+"/fills/records?from=x", "", http.StatusBadRequest)
		for _, line := range []string{"GET /healthz", "POST /api/v1/session", "GET " + streams,
			"GET " + streams + "/fills", "GET " + streams + "/fills/consumers/risk",
			"POST " + streams + "/fills/consumers/risk?commit=9", "POST " + streams + "/fills/verify"} {
			observe(line, "", http.StatusOK)
		}
		for path, d := range map[string]detail{
			"/fills/records?limit=5&": values, "/fills/candles?every=5m&by=sym&": values,
			"/fills/query?by=sym&": values, "/orders/book?": values, "/orders/orders/2?": values,
			"/fills/segments?": shape, "/fills/journals?": shape, "/fills/consumers?": shape,
		} {
			line := "GET " + streams + path + "format="
			observe(line+"json", "", http.StatusOK)
			f.addCSV(t, line+"csv", s.request(t, line+"csv", "", http.StatusOK), d)
		}
		f.addMetrics(t, s)
	})
}
