package parallel

import (
	"iter"
	"runtime"
)

// Pull is iter.Pull2 on a goroutine. The runtime ends the process if a coroutine is resumed after its caller has locked
// or changed its thread, as programs do that set a CPU affinity or call C. The loop runs only while next or stop waits
// for it, and its panic or runtime.Goexit continues in that call.
func Pull[K, V any](items iter.Seq2[K, V]) (next func() (K, V, bool), stop func()) {
	p := &puller[K, V]{items: items, resume: make(chan bool), paused: make(chan struct{})}
	return p.next, p.stop
}

// A puller's fields belong to whichever of its two goroutines is running.
type puller[K, V any] struct {
	items  iter.Seq2[K, V]
	resume chan bool // the result of the loop's body
	paused chan struct{}

	key          K
	value        V
	begun, ended bool
	interrupted  bool // the loop has ended by a panic or by runtime.Goexit
	panicked     any
}

func (p *puller[K, V]) run() {
	interrupted := true
	defer func() {
		p.ended, p.interrupted, p.panicked = true, interrupted, recover()
		close(p.paused)
	}()
	for p.key, p.value = range p.items {
		p.paused <- struct{}{}
		if !<-p.resume {
			break
		}
	}
	interrupted = false
}

func (p *puller[K, V]) next() (key K, value V, ok bool) {
	switch {
	case p.ended:
		return key, value, false
	case p.begun:
		p.resume <- true
	default:
		p.begun = true
		go p.run()
	}
	p.await()
	if p.ended {
		return key, value, false
	}
	return p.key, p.value, true
}

func (p *puller[K, V]) stop() {
	if p.begun && !p.ended {
		p.resume <- false
		p.await()
	}
	p.ended = true
}

func (p *puller[K, V]) await() {
	<-p.paused
	if p.panicked != nil {
		panic(p.panicked)
	}
	if p.interrupted {
		runtime.Goexit()
	}
}
