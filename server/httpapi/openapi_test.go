package httpapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
)

// samples are values that each described parameter must take.
var samples = map[string]string{
	"from": "1", "to": "5", "since": "2026-10-12", "until": "2026-10-13", "where": "qty > 0", "param": "0",
	"raw": "1", "num": "1", "no_escape": "1", "format": "json",
	"columns": "seq,px", "by": "sym", "every": "1h", "limit": "2", "last": "2",
	"gaps": "skip", "empty_cells": "1", "price": "px", "quantity": "qty",
	"empty": "carry", "select": "count()", "top": "1", "latest": "5",
	"tz": "Europe/Berlin", "follow": "0", "commit": "1", "reset": "0", "hold": "5", "remove": "0", "moves": "0",
	"once":      "1",
	"delimiter": ",", "ignore_venue": "0", "role": "price=px", "holds": "fills",
	"levels": "5", "partial": "1", "fills": "trades",
	"max_staleness": "1h", "quotes": "1", "records": "requests", "order": "time", "offset": "1h", "workers": "1",
	"session": "09:00-16:00", "null": "px=0", "tick": "1", "sides": "0", "method": "average",
	"amendments": "ignore", "ticks": "2", "volume": "2",
	"taker": "order", "maker": "order", "order_field": "order", "fill_field": "qty", "memory": "64MiB",
	"reverse": "1", "field": "seq", "resets": "never", "right": "trades", "key": "seq", "compare": "px",
	"ignore": "qty", "right_where": "qty > 0",
	"learn": "id", "time_format": "auto", "date": "2026-10-12", "fold": "later", "decimal": ".", "thousands": "'",
	"currency": "1", "round": "1", "signed_qty": "0",
	"exec": "0", "history": "1", "carry": "0", "flat": "0", "opening": "account,symbol,quantity,cost\n1,1,2,20",
	"instruments": "symbol,multiplier\n*,50", "fees": "qty", "lots": "1", "opening_account": "1",
	"day": "2026-10-13", "map": "cost=cost", "open": "1", "state": "0", "running": "1", "changes": "0",
	"marks": "symbol,price\n1,2", "marks_stream": "fills", "account": "1", "symbol": "1",
}

// recordSamples replace samples, and are always sent, for the resources that have them.
var recordSamples = map[string]url.Values{
	"bars":   {"order": {"seq"}},
	"latest": {"by": {"sym"}, "having": {"qty > 0"}},
	"query": {"asof": {"q=trades"}, "on": {"sym"}, "having": {"count() > 0"}, "tolerance": {"1s"},
		"asof_offset": {"1s"}, "asof_where": {"qty > 0"}, "asof_partial": {"1"}},
	"gaps":      {"field": {"seq"}},
	"reconcile": {"right": {"trades"}, "key": {"seq"}},
}

// TestDescription: the API does what its description has, and nothing else: each
// type and parameter works, answers match their schemas, other parameters are
// refused.
func TestDescription(t *testing.T) {
	root := newRoot(t, 10)
	newOrders(t, root)
	newOrdersAs(t, filepath.Join(root, "fills"), &schema.Meanings{Holds: schema.HoldsFills})
	_, signed := enableEvidence(t, root)
	recordSamples["proof"] = url.Values{"seq": {"3"}, "against": {signed.String()}}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	node := newNode(t)
	var doc object
	if err := json.Unmarshal([]byte(a.get(pathOpenAPI)), &doc); err != nil {
		t.Fatal(err)
	}
	operations := 0
	for path, item := range doc["paths"].(object) {
		for method, o := range item.(object) {
			operations++
			t.Run(method+path, func(t *testing.T) {
				a := *a
				if path == pathCluster {
					a = *node
				}
				a.t = t
				name := "trades"
				if strings.Contains(path, "/book") || strings.Contains(path, "/orders") {
					name = "orders"
				}
				if strings.Contains(path, "/positions") {
					name = "fills"
				}
				path := strings.NewReplacer("{stream}", name, "{order}", "1", "{consumer}", "risk").Replace(path)
				a.operation(doc, strings.ToUpper(method), path, o.(object))
			})
		}
	}
	if operations != len(routes()) {
		t.Errorf("%d operations described, %d served", operations, len(routes()))
	}
}

func (a *api) operation(doc object, method, path string, op object) {
	a.t.Helper()
	body, header := "", []string{}
	if op["requestBody"] != nil {
		body, header = oneTrade, []string{"Content-Type", "text/csv"}
	}
	a.refused(http.StatusBadRequest, "invalid", method, path+"?no_such=1", body, header...)
	base, own := url.Values{}, recordSamples[path[strings.LastIndex(path, "/")+1:]]
	maps.Copy(base, own)
	if strings.HasSuffix(path, "/positions") {
		base.Set("taker", "order")
		base.Set("partial", "1") // the samples of marks lack symbols
	}
	if strings.HasSuffix(path, "/orders") {
		base.Set("partial", "1") // the stream has no fills
	}
	if strings.HasSuffix(path, "/orders/1") {
		base.Set("fills", "trades")
		base.Set("fill_field", "qty")
	}
	if strings.HasSuffix(path, "/bars") {
		base.Set("ticks", "2")
	}
	if strings.HasSuffix(path, "/candles") {
		base.Set("every", "1m")
	}
	for _, p := range op["parameters"].([]any) {
		p := p.(object)
		name := p["name"].(string)
		if p["in"] != "query" || name == "next" { // TestRecordsJSON has next
			continue
		}
		values := url.Values{name: {cmp.Or(own.Get(name), samples[name])}}
		if values.Get(name) == "" {
			a.t.Errorf("the parameter %s has no sample", name)
		}
		if name == "param" {
			values.Set("where", "qty > ?")
		}
		needsStatement := name == "opening_account" || name == "decimal" || name == "thousands" || name == "map"
		if needsStatement && strings.HasSuffix(path, "/positions") {
			values.Set("opening", "symbol,quantity,cost\n1,2,20")
			values.Set("opening_account", "1")
		}
		if name == "fills" || name == "fill_field" {
			values = url.Values{"fills": {"trades"}, "fill_field": {"qty"}}
		}
		if strings.HasSuffix(path, "/book") { // matching takes no filter on qty, and the sample fills fit no order
			values.Set("partial", "1")
			if values.Has("where") {
				values.Set("where", strings.Replace(values.Get("where"), "qty >", "sym >=", 1))
			}
		}
		if name == "top" {
			values.Set("by", "sym")
		}
		if strings.HasSuffix(path, "/book") && (name == "from" || name == "since") {
			values.Set("quotes", "1")
		}
		if name == "tz" && body == "" {
			values.Set("where", "ts < tomorrow")
		}
		if name == "offset" && strings.HasSuffix(path, "/positions") {
			values.Set("day", "2026-10-13")
		} else if name == "offset" {
			values.Set("every", "1d")
		}
		for k, v := range base {
			isReplaced := k == name || (k == "ticks" && name == "volume")
			if !isReplaced {
				values[k] = v
			}
		}
		if name == "raw" && body != "" {
			continue // another body
		}
		a.answer(doc, op, method, path+"?"+values.Encode(), body, append(header, "Accept", "*/*")...)
	}
	for t := range op["responses"].(object)["200"].(object)["content"].(object) {
		a.answer(doc, op, method, path+"?"+base.Encode(), body, append(header, "Accept", t)...)
	}
}

// answer checks the type of an answer, and its schema if it is JSON.
func (a *api) answer(doc, op object, method, path, body string, header ...string) {
	a.t.Helper()
	if method == http.MethodDelete && strings.HasPrefix(path, "/api/v1/session") { // each request ends its own session
		header = append([]string{"Authorization", "Bearer " + sessionOf(a)}, header...)
	}
	res := a.do(method, path, body, header...)
	kind, _, _ := mime.ParseMediaType(res.Header.Get("Content-Type"))
	content, ok := op["responses"].(object)["200"].(object)["content"].(object)[kind].(object)
	want := header[len(header)-1]
	if res.StatusCode != http.StatusOK || !ok || want != "*/*" && kind != want {
		start, _ := io.ReadAll(io.LimitReader(res.Body, 300))
		a.t.Errorf("%s %s: %s with %s, want %s: %s", method, path, res.Status, kind, want, start)
		return
	}
	if kind != typeJSON {
		if strings.Contains(path, "/verify") { // one runs at a time
			_, _ = io.Copy(io.Discard, res.Body)
		}
		return // a tail has no end; the others have tests of their own
	}
	var v any
	b, err := io.ReadAll(res.Body)
	if err == nil {
		err = json.Unmarshal(b, &v)
	}
	if err == nil {
		err = check(doc, content["schema"].(object), v)
	}
	if err != nil {
		a.t.Errorf("%s %s: %v in %.300s", method, path, err, b)
	}
}

// check is as much of JSON Schema as the description uses.
func check(doc, s object, v any) error {
	if name, ok := s["$ref"].(string); ok {
		s = doc["components"].(object)["schemas"].(object)[name[strings.LastIndexByte(name, '/')+1:]].(object)
	}
	if list, ok := s["oneOf"].([]any); ok {
		var err error
		for _, one := range list {
			if err = check(doc, one.(object), v); err == nil {
				return nil
			}
		}
		return err
	}
	ok := false
	switch s["type"] {
	case "null":
		ok = v == nil
	case "string":
		text, is := v.(string)
		pattern, _ := s["pattern"].(string)
		ok = is && regexp.MustCompile(pattern).MatchString(text)
	case "integer":
		n, is := v.(float64)
		ok = is && n == float64(int64(n))
	case "boolean":
		_, ok = v.(bool)
	case "array":
		list, is := v.([]any)
		for _, one := range list {
			if err := check(doc, s["items"].(object), one); err != nil {
				return err
			}
		}
		ok = is
	case "object":
		return checkObject(doc, s, v)
	}
	if !ok {
		return fmt.Errorf("%v is no %v", v, s)
	}
	return nil
}

func checkObject(doc, s object, v any) error {
	o, ok := v.(object)
	if !ok {
		return fmt.Errorf("%v is no object", v)
	}
	required, _ := s["required"].([]any)
	for _, name := range required {
		if _, ok := o[name.(string)]; !ok {
			return fmt.Errorf("%s is missing", name)
		}
	}
	properties, _ := s["properties"].(object)
	for name, one := range o {
		p, ok := properties[name].(object)
		if !ok {
			if s["additionalProperties"] == false {
				return fmt.Errorf("%s is not described", name)
			}
			continue
		}
		if err := check(doc, p, one); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}
