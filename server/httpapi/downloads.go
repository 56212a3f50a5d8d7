package httpapi

import (
	"fmt"
	"net/http"
	"sync"
)

// Limits of the responses with records or results that are being sent. Each holds a few MiB of buffers
// until its client has read them.
const (
	downloadsMax         = 64
	downloadsByPrincipal = 32
)

// downloads counts those responses. The zero value is ready.
type downloads struct {
	mu  sync.Mutex
	all int
	by  map[string]int
}

func (d *downloads) add(who string, n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.by == nil {
		d.by = map[string]int{}
	}
	d.all += n
	if d.by[who] += n; d.by[who] == 0 {
		delete(d.by, who)
	}
}

// admit refuses a new request at a limit. Requests that only wait for a scan slot do not count.
func (d *downloads) admit(who string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.all < downloadsMax && d.by[who] < downloadsByPrincipal {
		return nil
	}
	return &statusError{http.StatusTooManyRequests, "too_many_downloads",
		fmt.Errorf("too many responses are waiting for their clients: %d, of which %d are yours", d.all, d.by[who])}
}

// newDownload is newOutput for records or a query's result. Live tails have their own limit.
func (c *call) newDownload() (*output, error) {
	o, err := c.newOutput()
	if err != nil || o.follow {
		return o, err
	}
	who := c.who.Name()
	o.onSend = func() {
		c.h.sending.add(who, 1)
		o.done = func() { c.h.sending.add(who, -1) }
	}
	return o, c.h.sending.admit(who)
}
