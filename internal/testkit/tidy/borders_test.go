package tidy

import (
	"bytes"
	"maps"
	"path"
	"strings"
	"testing"
)

// contextValues lists the packages that may put a value in a context. A path that makes a new context loses the value
// silently, so whatever decides a result is an argument instead.
var contextValues = map[string]string{
	"internal/base/parallel": "the limit on workers",
	"internal/base/wait":     "whom to tell of a wait, and whether a stalled node fails the request",
	"internal/engine/follow": "patience while a cluster has no leader",
	"server/httpapi":         "net/http shows a request's connection to a handler only through ConnContext",
	"tier/bucket":            "the S3 client drops the headers of a refusal, and hands its transport only the context",
}

func TestContextCarriesOnlyWaitsAndLimits(t *testing.T) {
	needless := maps.Clone(contextValues)
	sources(t, func(name string, content []byte) {
		if strings.HasSuffix(name, "_test.go") || !bytes.Contains(content, []byte("context.WithValue")) {
			return
		}
		if contextValues[path.Dir(name)] == "" {
			t.Errorf("%s puts a value in a context; pass it as an argument or a field", name)
		}
		delete(needless, path.Dir(name))
	})
	for pkg := range needless {
		t.Errorf("contextValues: %s needs no exception", pkg)
	}
}
