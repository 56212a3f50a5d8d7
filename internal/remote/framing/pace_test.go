package framing

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPaceNeedsRequestsThatAreAloneAndQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pace
		p.Note(true)
		for _, interrupt := range []func(){
			func() { p.Note(false) },
			func() { time.Sleep(steadyGap); p.Note(true) },
		} {
			for i := range 2 * steadyRequests {
				if want := i >= steadyRequests; p.Steady() != want {
					t.Fatalf("after %d requests: steady is %v", i, !want)
				}
				time.Sleep(steadyGap - 1)
				p.Note(true)
			}
			if interrupt(); p.Steady() {
				t.Fatal("steady after a concurrent or late request")
			}
		}
	})
}
