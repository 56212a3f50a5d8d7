package client

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// A burst must not rely on what the server said about the last one, if other producers may have begun since.
func TestWindowExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for idle, want := range map[time.Duration]int{windowLife / 2: protocol.GroupMax, 2 * windowLife: windowLeast} {
			s := new(wireStream)
			s.appends.remembered, s.appends.rememberedAt = protocol.GroupMax, time.Now()
			time.Sleep(idle)
			s.enqueue(s.appends.newBatch(make([]byte, 16), nil))
			if got := s.appends.window(); got != want {
				t.Errorf("after %v, the window is %d, want %d", idle, got, want)
			}
		}
	})
}
