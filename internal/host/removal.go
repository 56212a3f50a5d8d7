package host

import "context"

// RemoveRecorded calls remove for the stream or set in dir, and tells its bucket first, so that a kill cannot lose the
// record. A bucket that cannot be told holds up no removal: warn gets that error.
func RemoveRecorded(ctx context.Context, t Tiering, dir string, remove func() error, warn func(error)) error {
	ctx = context.WithoutCancel(ctx) // the stream goes, even if the caller has
	record := t.Removing(dir)
	unrecorded := record(ctx)
	if err := remove(); err != nil {
		if recorded := t.Spared(ctx, dir); recorded != nil && unrecorded == nil {
			warn(recorded)
		}
		return err
	}
	if unrecorded == nil {
		unrecorded = record(ctx) // a last upload of its writer would void the first record
	}
	if unrecorded != nil {
		warn(unrecorded)
	}
	return nil
}
