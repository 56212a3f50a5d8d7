package store

import "context"

// Backend returns the argument of New. It is for the packages of this module.
func (s *Store) Backend() Backend { return s.backend }

// Log returns the Log of a plain stream or one partition. For a set, the error names the operation.
// It is for the packages of this module.
func (s *Stream) Log(ctx context.Context, operation string) (Log, error) {
	return s.single(ctx, operation)
}
