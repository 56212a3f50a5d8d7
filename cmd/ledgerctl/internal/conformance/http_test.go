package conformance

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
)

// send requests a path below the stream. In a cluster it writes to the leader and reads from the last node.
func (c *cell) send(method, path, body string) (*http.Response, error) {
	api := c.apis[len(c.apis)-1]
	for i, node := range c.nodes {
		if method == http.MethodPost && node.Leader().Here {
			api = c.apis[i]
		}
	}
	c.Log(method, path)
	address := api + "/api/v1/streams/s" + c.expand(path)
	req, err := http.NewRequestWithContext(c.Context(), method, address, strings.NewReader(body))
	c.ok(err)
	if c.location == replicated && method == http.MethodGet {
		req.URL.RawQuery += "&max_staleness=0"
	}
	route := req.URL.Path[strings.LastIndex(req.URL.Path, "/")+1:]
	if method == http.MethodGet && route != "tail" && c.skipsGaps(route) && !req.URL.Query().Has("format") {
		req.URL.RawQuery += "&gaps=skip"
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "text/csv")
	req.Close = true
	resp, err := (&http.Client{Timeout: patience}).Do(req)
	c.ok(err)
	c.Cleanup(func() { _ = resp.Body.Close() })
	if resp.StatusCode >= 300 {
		text, err := io.ReadAll(resp.Body)
		return nil, errors.Join(fmt.Errorf("status %d: %s", resp.StatusCode, text), err)
	}
	return resp, nil
}

var gapRange = regexp.MustCompile(`(\d+)(?:-|, ?)(\d+)(?:\)|,|$)`)

// request decodes any format. A JSON response without an envelope is one row.
func (c *cell) request(method, path, body string) (r result) {
	resp, err := c.send(method, path, body)
	if err != nil {
		return result{err: err}
	}
	b, err := io.ReadAll(resp.Body)
	c.ok(err)
	r.allGaps = !strings.Contains(path, "/records")
	r.gaps = c.findGaps(gapRange, strings.Join(resp.Header.Values("Ledger-Gaps"), ","))
	if strings.Contains(path, "format=csv") {
		r.table, r.err = parseCSV(string(b))
		return r
	}
	for d := json.NewDecoder(bytes.NewReader(b)); d.More(); {
		var one row
		c.ok(d.Decode(&one))
		r.rows = append(r.rows, one)
	}
	if len(r.rows) == 1 && r.rows[0]["rows"] != "" {
		var envelope struct{ Rows, Gaps []row }
		c.ok(json.Unmarshal(b, &envelope))
		r.rows, r.gaps = envelope.Rows, nil
		for _, g := range envelope.Gaps {
			r.gaps = append(r.gaps, gap{c.number(g["from"]), c.number(g["to"])})
		}
	}
	return r
}

func get(path string) action {
	return func(c *cell) result { return c.request(http.MethodGet, path, "") }
}

// followEvents waits for /tail to start, publishes a record and reads it.
func followEvents(c *cell) result { return c.followRoute("/tail", c.publish) }

func (c *cell) followRoute(route string, publish func()) (r result) {
	resp, err := c.send(http.MethodGet, route, "")
	if err != nil {
		return result{err: err}
	}
	lines, event := bufio.NewScanner(resp.Body), ""
	for len(r.rows) == 0 && lines.Scan() {
		name, value, _ := strings.Cut(lines.Text(), ": ")
		if name == "event" {
			event = value
		} else if name == "data" && event == "records" {
			var data struct{ Rows []row }
			c.ok(json.Unmarshal([]byte(value), &data))
			r.rows = data.Rows
		} else if name == "data" && event == "start" {
			publish()
		}
	}
	r.err = lines.Err()
	return r
}
