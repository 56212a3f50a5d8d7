package unique

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestLaterRecordsPassThroughAText(t *testing.T) {
	const size = 512
	rng := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var later []int
		share := rng.Float64()
		for record := range rng.IntN(400) {
			if rng.Float64() < share {
				later = append(later, record+1)
			}
		}
		text := AppendLater("refused", later, size)
		got := ParseLater(text)
		isCut := len(text) > size-len(" 400-400")
		if len(text) > size || !slices.Equal(got, later[:len(got)]) || (len(got) < len(later) && !isCut) {
			t.Fatalf("%v gives %q, and then %v", later, text, got)
		}
	}
	for _, text := range []string{"record 3", "; also 0-4", "; also 5-2", "; also x", "; also 1-99999999999999999999"} {
		if got := ParseLater(text); got != nil {
			t.Errorf("%q gives %v", text, got)
		}
	}
}
