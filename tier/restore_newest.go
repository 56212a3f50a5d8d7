package tier

import "context"

// newestTries bounds how often a restore starts over because uploads overtake it.
const newestTries = 3

// readNewest reads the newest root and the tail after it. A running upload deletes the pieces that its root
// replaces, so it starts over if such a root has been committed meanwhile.
func (r *restore) readNewest(ctx context.Context) error {
	for try := 1; ; try++ {
		r.tail, r.report = nil, RestoreReport{}
		if err := r.inspect(ctx); err != nil {
			return err
		}
		err := r.readTail(ctx)
		if try == newestTries || err != nil && !damage(err) {
			return err
		}
		end, failed := r.survey.endNow(ctx)
		if failed != nil {
			return failed
		}
		if end <= r.end {
			return err
		}
	}
}
