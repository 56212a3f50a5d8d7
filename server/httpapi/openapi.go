package httpapi

import (
	"strings"
)

// object is a JSON object.
type object = map[string]any

// openAPI answers with the description of the API.
func (c *call) openAPI() error { return c.json(describe(c.h.routes)) }

// describe makes an OpenAPI 3.1 description of the routes.
func describe(routes []route) object {
	paths := object{}
	for _, rt := range routes {
		path, ok := paths[rt.path].(object)
		if !ok {
			path = object{}
			paths[rt.path] = path
		}
		path[strings.ToLower(rt.method)] = operation(rt)
	}
	return object{
		"openapi": "3.1.0",
		"info": object{
			"title":       "Ledger",
			"version":     "1",
			"description": "Streams of records over HTTP. docs/http.md has examples.",
		},
		"paths":    paths,
		"security": []any{object{"token": []any{}}},
		"components": object{
			"securitySchemes": object{"token": object{"type": "http", "scheme": "bearer"}},
			"schemas":         schemas(),
		},
	}
}

func operation(rt route) object {
	params := []any{}
	add := func(in string, required bool, p param) {
		params = append(
			params,
			object{
				"name":        p.name,
				"in":          in,
				"required":    required,
				"description": p.help,
				"schema":      object{"type": p.kind},
			},
		)
	}
	for _, name := range pathParams(rt.path) {
		add("path", true, param{name, "string", "the " + name + "'s name or number"})
	}
	for _, p := range rt.params {
		add("query", false, p)
	}
	for _, p := range rt.headers {
		add("header", false, p)
	}
	content := object{}
	for _, t := range rt.produces {
		content[t] = object{}
		if t == typeJSON && rt.answer != "" {
			content[t] = object{"schema": ref(rt.answer)}
		}
	}
	op := object{
		"summary": rt.summary, "operationId": operationID(rt), "parameters": params,
		"responses": object{
			"200": object{"description": "OK", "content": content},
			"default": object{
				"description": "What is wrong",
				"content":     object{"application/problem+json": object{"schema": ref("Problem")}},
			},
		},
	}
	if responses, ok := op["responses"].(object); ok && rt.probe {
		responses["503"], op["description"] = responses["default"], "HEAD returns the same status."
	}
	if rt.open {
		op["security"] = []any{}
	}
	if rt.consumes != nil {
		body := object{}
		for _, t := range rt.consumes {
			body[t] = object{}
		}
		op["requestBody"] = object{"required": true, "content": body}
	}
	return op
}

// operationID is a name for generated clients: getRecords, postRecords.
func operationID(rt route) string {
	last := rt.path[strings.LastIndexByte(rt.path, '/')+1:]
	last, _, _ = strings.Cut(strings.Trim(last, "{}"), ".")
	return strings.ToLower(rt.method) + strings.ToUpper(last[:1]) + last[1:]
}

func ref(name string) object { return object{"$ref": "#/components/schemas/" + name} }

// schemas describe the answers in JSON. Their properties are all that there are.
func schemas() object {
	text, whole, yes := object{"type": "string"}, object{"type": "integer"}, object{"type": "boolean"}
	exact := object{"type": "string", "pattern": "^[0-9]+$", "description": "a 64-bit integer"}
	null := func(o object) object { return object{"oneOf": []any{o, object{"type": "null"}}} }
	of := closedObject
	list := func(o object) object { return object{"type": "array", "items": o} }
	gap := of("from to reason", object{"from": exact, "to": exact, "reason": text, "prefix": yes, "of_fills": yes,
		"whole_from": text, "totals_from": text})
	writer := object{"poisoned": yes}
	for name := range strings.FieldsSeq("appends appended syncs waits seals seal_errors sealing snapshots") {
		writer[name] = whole
	}
	writer["sync_times"] = list(of("up_to_us count", object{"up_to_us": whole, "count": whole}))
	facts := object{
		"stream": text, "error": text, "id": text, "first_seq": exact, "next_seq": exact, "durable_seq": exact,
		"min_ts": null(text), "max_ts": null(text), "durability": text, "lag_time": text,
		"layout": text, "sync_every": text, "created_at": text, "append_time": yes,
		"retention": object{"type": "object"}, "schema": object{"type": "object"},
		"writer": of("poisoned", writer), "tiered_records": whole, "tiered_bytes": whole, "tier": text,
		"compaction": object{"type": "object"}, "key": text, "partitions": list(ref("Stream")),
		"directory_bytes": null(whole), "index": object{"type": "object"}, "roles": object{"type": "object"},
		"meanings": object{"type": "object"}, "problems": whole, "verified": yes, "dropped_until": text,
		"parties": object{"type": "object"}, "order_fields": object{"type": "object"}, "kept_fills": text,
		"schema_versions": list(of("version from_seq schema",
			object{"version": whole, "from_seq": exact, "schema": object{"type": "object"}})),
	}
	for name := range strings.FieldsSeq("records segments bytes dropped quarantined consumers lag capacity width") {
		facts[name] = whole
	}
	problem := object{
		"title": text, "status": whole, "detail": text, "code": text, "fate": text,
		"oldest": exact, "newest": exact, "line": whole, "leader": text, "leader_address": text,
	}
	return object{
		"Any":     object{"type": "object"},
		"Health":  of("status", object{"status": text}),
		"Session": of("token expires", object{"token": text, "expires": text}),
		"Stream":  of("stream records next_seq", facts),
		"Streams": of("streams read_only cluster",
			object{"streams": list(ref("Stream")), "sets": list(text), "read_only": yes, "cluster": yes}),
		"Cluster": clusterSchema(of, list(ref("Member")), text, exact, yes),
		"Member": of("node role state lag node_address address free_bytes applied", object{"node": exact, "role": text,
			"state": text, "lag": null(exact), "node_address": text, "address": text,
			"free_bytes": null(exact), "error": text, "applied": null(exact)}),
		"Rows": of(
			"stream id rows gaps next complete",
			object{
				"stream":   text,
				"id":       text,
				"rows":     list(object{"type": "object"}),
				"gaps":     list(gap),
				"next":     null(text),
				"complete": yes,
			},
		),
		"Appended": of("first_seq count durable_seq", object{"first_seq": exact, "count": whole,
			"durable_seq": exact, "rounded": whole, "partition": whole, "partitions": list(ref("Appended"))}),
		"Consumer": of("consumer position moves published_seq durable_seq", object{"consumer": text,
			"position": exact, "moves": null(exact), "published_seq": exact, "durable_seq": exact}),
		"Report": object{"type": "object", "required": []any{"ok", "problems"}},
		"Verification": of("allowed last",
			object{"allowed": yes, "last": null(of("at report", object{"at": text, "report": ref("Report")}))}),
		"Problem": of("title status detail code", problem),
	}
}

// closedObject describes an object that has no other properties. Spaces separate the names in required.
func closedObject(required string, properties object) object {
	list := []any{}
	for name := range strings.FieldsSeq(required) {
		list = append(list, name)
	}
	return object{
		"type":                 "object",
		"required":             list,
		"properties":           properties,
		"additionalProperties": false,
	}
}

func clusterSchema(of func(string, object) object, members, text, exact, yes object) object {
	return of("id node leader term healthy taking_over applied committed last last_term staleness_ms diverged damaged members", object{
		"staleness_ms": object{"oneOf": []any{object{"type": "integer"}, object{"type": "null"}}},
		"diverged":     object{"type": "array", "items": text}, "damaged": object{"type": "integer"},
		"id": text, "node": exact, "leader": exact, "term": exact, "healthy": yes, "taking_over": yes,
		"applied": exact, "committed": exact, "last": exact, "last_term": exact, "members": members,
		"refused": text, "release": text, "cluster_level": object{"type": "integer"}})
}
