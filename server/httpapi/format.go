package httpapi

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Media types of answers and of appended records.
const (
	typeJSON   = "application/json"
	typeLines  = "application/x-ndjson"
	typeCSV    = "text/csv"
	typeArrow  = "application/vnd.apache.arrow.stream"
	typeEvents = "text/event-stream"
	typeRows   = "application/vnd.ledger.records" // as docs/spec/format.md has them
)

// formatNames are what the parameter format takes, for clients that can't set
// Accept.
var formatNames = map[string]string{"json": typeJSON, "jsonl": typeLines, "csv": typeCSV, "arrow": typeArrow}

// negotiate returns which of the route's types the client likes best; of equals,
// the first.
func (c *call) negotiate() (string, error) {
	offers := c.route.produces
	if name := c.params.Get("format"); name != "" {
		if t := formatNames[name]; t != "" && slices.Contains(offers, t) {
			return t, nil
		}
		return "", badRequest("format: %.40q is none that this resource has", name)
	}
	accept := strings.Join(c.r.Header.Values("Accept"), ",")
	if strings.TrimSpace(accept) == "" {
		return offers[0], nil
	}
	best, likes := "", 0.0
	for _, offer := range offers {
		if q := quality(accept, offer); q > likes {
			best, likes = offer, q
		}
	}
	if best == "" {
		return "", &statusError{
			http.StatusNotAcceptable,
			"not_acceptable",
			fmt.Errorf("this resource has %s", strings.Join(offers, ", ")),
		}
	}
	return best, nil
}

// quality returns how much an Accept header likes a type, from 0 to 1: what its most
// specific range that matches gives.
func quality(accept, offer string) float64 {
	kind, _, _ := strings.Cut(offer, "/")
	best, specific := 0.0, 0
	for part := range strings.SplitSeq(accept, ",") {
		name, params, err := mime.ParseMediaType(part)
		if err != nil && !errors.Is(err, mime.ErrInvalidMediaParameter) {
			continue
		}
		level := 0
		switch name {
		case offer:
			level = 3
		case kind + "/*":
			level = 2
		case "*/*":
			level = 1
		}
		if level <= specific {
			continue
		}
		q, err := strconv.ParseFloat(params["q"], 64)
		if err != nil {
			q = 1
		}
		best, specific = q, level
	}
	return best
}
