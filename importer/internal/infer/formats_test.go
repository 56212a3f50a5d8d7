package infer

import "testing"

func TestHoldsFIX(t *testing.T) {
	for text, want := range map[string]bool{
		"8=FIX.4.4|9=5|":    true,
		"in: 8=FIXT.1.1":    true,
		"9=5\x0135=8\x01":   true,
		"9=5^A35=AE^A":      true,
		"note\n35=8,8=FIX!": false,
		"time,price":        false,
	} {
		if got := holdsFIX([]byte(text)); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
