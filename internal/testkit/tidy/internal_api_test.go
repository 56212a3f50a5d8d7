package tidy

import (
	"regexp"
	"testing"
)

// The check of the API keeps each released method of an Internal for ever, so their number must not grow unnoticed.
func TestInternalMethodsDoNotGrow(t *testing.T) {
	const most = 189
	method := regexp.MustCompile(`\nfunc \((\w+ )?internalAPI\) `)
	count := 0
	sources(t, func(_ string, content []byte) { count += len(method.FindAll(content, -1)) })
	if count == 0 || count > most {
		t.Errorf("Internal has %d methods, of at most %d: share code through an internal package", count, most)
	}
}
