package cluster

import (
	"errors"
	"testing"
)

func TestLearnerCannotReplace(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	j := JoinOptions{Members: b.addr, Learner: true, Replaces: 1}
	if _, err := Join(b.ctx, t.TempDir(), j, Options{Listen: "127.0.0.1:0"}); !errors.Is(err, ErrOption) {
		t.Errorf("got %v, want ErrOption", err)
	}
}
