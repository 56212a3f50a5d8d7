package follow

import "context"

type patientKey struct{}

// Patient marks the requests that are made with the result as parts of a tail. A client retries them
// while a cluster has no leader, where it would give up on a single request.
func Patient(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, true)
}

// IsPatient reports whether ctx comes from Patient.
func IsPatient(ctx context.Context) bool { return ctx.Value(patientKey{}) != nil }
