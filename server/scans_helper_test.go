package server

import "context"

// acquire is enter for tests that only count workers.
func (j *jobs) acquire(ctx context.Context, who string, running bool) (workers int, release func(), err error) {
	w, err := j.enter(ctx, who, running)
	if err != nil {
		return 0, nil, err
	}
	return j.share(), func() { j.end(w) }, nil
}
