package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"example.com/ledger/server"
)

const (
	pathAPI     = "/api/v1"
	pathStream  = pathAPI + "/streams/{stream}"
	pathOpenAPI = pathAPI + "/openapi.json"
	pathCluster = pathAPI + "/cluster"
)

// A route is a resource and a method. Requests are checked against it, and the
// OpenAPI description is made from it.
type route struct {
	method, path string
	summary      string
	open         bool        // anybody may ask
	probe        bool        // its status, 200 or 503, is the result
	role         server.Role // that the caller needs on the stream
	opens        bool        // the stream is opened for it
	answersRows  bool        // from the stream's records, so that a node that lags must refuse
	params       []param
	consumes     []string // types of the body
	headers      []param  // that the request may have
	produces     []string // the first is the default
	answer       string   // the name of the schema of the answer in JSON
	serve        func(*call) error
}

// A param is a parameter in the query string, or a header.
type param struct {
	name, kind, help string
}

func (r route) takes(name string) bool {
	return slices.ContainsFunc(r.params, func(p param) bool { return p.name == name })
}

func (r route) names() []string {
	names := make([]string, 0, len(r.params))
	for _, p := range r.params {
		names = append(names, p.name)
	}
	if len(names) == 0 {
		names = append(names, "none")
	}
	return names
}

// Parameters that several routes have.
var (
	paramWhere = param{"where", "string",
		"only records for which this condition holds, such as: px >= 64000.00"}
	paramValue = param{"param", "string", "the value of the next ? in where; may be repeated"}
	paramZone  = param{"tz", "string", "the time zone of the dates and times in where, as in America/New_York"}

	paramColumns = param{"columns", "string",
		"these columns, as in ts,px,qty; without it seq, ts and all fields"}
	paramGaps    = param{"gaps", "string", "skip: leave out dropped records, and list them in the header Ledger-Gaps"}
	paramPartial = param{"partial", "boolean", "1: the same as gaps=skip"}
	paramFormat  = param{"format", "string",
		"json, csv, jsonl or arrow, as far as there is one; overrides Accept"}
	paramRaw       = param{"raw", "boolean", "1: times, decimals and texts as the integers that are stored"}
	paramStaleness = param{"max_staleness", "string",
		"of a cluster's node: lack nothing that was acknowledged longer ago, as in 500ms, or any; " +
			"records and queries have 0 unless they follow"}
	paramNum      = param{"num", "boolean", "1: exact numbers as JSON numbers, for clients that take the loss"}
	paramNoEscape = param{"no_escape", "boolean", "1: in CSV, no apostrophe protects strings such as =1+1"}
)

// rowTypes are those of answers that are tables.
var rowTypes = []string{typeJSON, typeCSV, typeLines}

// routes are all resources of the API.
func routes() []route {
	return slices.Concat(probeRoutes(), serverRoutes(), recordRoutes(), queryRoutes(), stateRoutes(), evidenceRoutes())
}

// serverRoutes are about the server and all streams.
func serverRoutes() []route {
	return []route{{
		method: http.MethodGet, path: pathMetrics, summary: "Figures of the open streams, for Prometheus",
		produces: []string{"text/plain"}, serve: (*call).metrics,
	}, {
		method: http.MethodGet, path: pathOpenAPI, summary: "This description", open: true,
		produces: []string{typeJSON}, answer: "Any", serve: (*call).openAPI,
	}, {
		method: http.MethodPost, path: pathAPI + "/session",
		summary:  "Exchange a token for one that ends after 12 hours and can't append",
		produces: []string{typeJSON}, answer: "Session", serve: (*call).beginSession,
	}, {
		method: http.MethodDelete, path: pathAPI + "/session", summary: "End the session whose token the request has",
		produces: []string{typeJSON}, answer: "Any", serve: (*call).endSession,
	}, {
		method: http.MethodGet, path: pathAPI + "/streams", summary: "The streams that the caller may read",
		produces: []string{typeJSON}, answer: "Streams", serve: (*call).streams,
	}, {
		method: http.MethodGet, path: pathCluster,
		summary:  "The nodes of the server's cluster, as this one knows them; 404 if it is none",
		produces: []string{typeJSON}, answer: "Cluster", serve: (*call).cluster,
	}}
}

// ofStream makes routes that are about one stream, which is opened for them.
func ofStream(list ...route) []route {
	for i := range list {
		r := &list[i]
		r.path, r.opens = pathStream+r.path, true
		r.headers = append(r.headers, headerStream)
		if r.takes(paramWhere.name) {
			r.params = append(r.params, paramValue)
		}
		if r.method == "" {
			r.method, r.role = http.MethodGet, server.RoleRead
			r.params = append(r.params, paramStaleness)
		}
	}
	return list
}

// recordRoutes read and append records.
func recordRoutes() []route {
	return ofStream(route{
		path: "/records", summary: "Records, by number", answersRows: true,
		params: append(scanParams(),
			param{"next", "string", "go on after an answer that was not complete, with the same condition"},
			paramGaps, paramPartial, paramColumns, paramFormat, paramRaw, paramNum, paramNoEscape),
		produces: []string{typeJSON, typeCSV, typeLines, typeArrow}, answer: "Rows", serve: (*call).records,
	}, route{
		method: http.MethodPost, role: server.RoleAppend,
		path: "/records", summary: "Append records as one batch: all or none",
		params:   appendParams(),
		consumes: []string{typeCSV, typeLines, typeRows},
		headers: []param{
			{"Ledger-Producer", "string", "UUID/NUMBER: the batch is appended once, however often it is sent"},
			{"Ledger-New-Producer", "boolean", "the producer has never sent a batch, so it cannot be a forgotten one"},
			{"Ledger-First", "string", "append only if the first record gets this sequence number"},
			headerSchema,
		},
		produces: []string{typeJSON}, answer: "Appended", serve: (*call).append,
	}, route{
		path: "/tail", summary: "Records as they are published",
		params: []param{
			{"from", "integer", "begin at this sequence number; without it with the next record"},
			{"latest", "integer", "at most this many matching records at a time, the newest, and a gap for the others"},
			{"once", "boolean", "1: send at most one event of records, wait for none, and close with the event end"},
			paramWhere, paramZone, paramColumns, paramRaw,
		},
		headers: []param{{"Last-Event-ID", "string",
			"the id of the last event that the client has: it goes on there"}},
		produces: []string{typeEvents}, serve: (*call).tail,
	})
}

// stateRoutes are about the stream itself.
func stateRoutes() []route {
	return ofStream(route{
		path: "", summary: "What a stream is and holds",
		params: []param{
			{"role", "string", "ROLE=FIELD: describe the stream as a query with this parameter reads it"},
			{"holds", "string", "fills, orders or table: likewise"},
		},
		produces: []string{typeJSON}, answer: "Stream", serve: (*call).facts,
	}, route{
		path: "/segments", summary: "Segments, oldest first, and which of them retention would drop now",
		params: []param{paramFormat}, produces: rowTypes, answer: "Rows", serve: (*call).segments,
	}, route{
		path: "/journals", summary: "The files in which appends arrive, and what each is for now",
		params: []param{paramFormat}, produces: rowTypes, answer: "Rows", serve: (*call).journals,
	}, route{
		path: "/consumers", summary: "Where the stream's consumers are",
		params: []param{paramFormat}, produces: rowTypes, answer: "Rows", serve: (*call).consumers,
	}, route{
		path: "/consumers/{consumer}", summary: "Where one consumer is",
		produces: []string{typeJSON}, answer: "Consumer", serve: (*call).consumer,
	}, route{
		method: http.MethodPost, role: server.RoleRead,
		path: "/consumers/{consumer}", summary: "Change one consumer; the answer is where it is then",
		params: []param{
			{"commit", "integer", "all records below this sequence number have been dealt with"},
			{"reset", "integer", "go on at this sequence number, back too"},
			{"hold", "integer", "let retention keep at most this many records for it; 0 ends that"},
			{"remove", "boolean", "1: forget it"},
			{"moves", "integer", "as in the last answer: no commit if another client has removed or reset it since"},
		},
		produces: []string{typeJSON}, answer: "Consumer", serve: (*call).consumer,
	}, route{
		method: http.MethodPost, role: server.RoleAdmin,
		path: "/verify", summary: "Prove the stream right, or list all that is wrong; one at a time",
		produces: []string{typeJSON, typeEvents}, answer: "Report", serve: (*call).verify,
	}, route{
		path: "/verification", summary: "The latest result of /verify, and whether the caller may verify",
		produces: []string{typeJSON}, answer: "Verification", serve: (*call).verificationState,
	})
}

// pathParams returns the names in a path's braces.
func pathParams(path string) []string {
	var names []string
	for part := range strings.SplitSeq(path, "/") {
		if strings.HasPrefix(part, "{") {
			names = append(names, strings.Trim(part, "{}"))
		}
	}
	return names
}
