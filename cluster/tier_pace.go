package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// While a node is busy with appends, its uploads together may take paceBase more than the
// appends do. A backlog then always shrinks, and costs the appends little processor time.
const (
	paceBase   = 16 << 20 // bytes per second
	paceBusy   = 100      // appends per second
	paceWindow = 200 * time.Millisecond
)

// A pacer slows a node's uploads down in favour of its appends.
type pacer struct {
	appends, bytes atomic.Int64 // since sampled

	mu      sync.Mutex
	sampled time.Time
	rate    float64   // bytes per second; 0 is no limit
	next    time.Time // when the bytes that were granted are paid for
}

func (p *pacer) appended(bytes int64) {
	p.appends.Add(1)
	p.bytes.Add(bytes)
}

// delay returns how long an upload has to wait before it sends n bytes.
func (p *pacer) delay(now time.Time, n int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if elapsed := now.Sub(p.sampled); elapsed >= paceWindow {
		appends, bytes := float64(p.appends.Swap(0)), float64(p.bytes.Swap(0))
		if p.rate, p.sampled = 0, now; appends >= paceBusy*elapsed.Seconds() {
			p.rate = paceBase + bytes/elapsed.Seconds()
		}
	}
	if p.rate == 0 {
		return 0
	}
	if earliest := now.Add(-paceWindow / 10); p.next.Before(earliest) { // late wake-ups are made up for
		p.next = earliest
	}
	p.next = p.next.Add(time.Duration(float64(n) / p.rate * float64(time.Second)))
	return p.next.Sub(now)
}

// paceUpload waits until n more bytes may be uploaded.
func (t *tiering) paceUpload(ctx context.Context, bytes int) {
	if d := t.pacer.delay(time.Now(), bytes); d > 0 {
		pause(ctx, d)
	}
}
