package metrics

import (
	"example.com/ledger/internal/base/access"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI's methods are documented at the functions that they call.
type internalAPI struct{}

// Add registers a source that is neither a Stream nor a Reader.
func (internalAPI) Add(c *Collector, name string, s source) {
	c.add(name, s)
}
