package bucket

import (
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// SetAnswerTimeout makes stores that are opened by the test wait so long for an answer.
func SetAnswerTimeout(t testing.TB, d time.Duration) {
	old := answerTimeout
	answerTimeout = d
	t.Cleanup(func() { answerTimeout = old })
}

// SetStallTimeout makes stores that are opened by the test wait so much longer for a stalled request.
func SetStallTimeout(t testing.TB, d time.Duration) {
	old := stallTimeout
	stallTimeout = d
	t.Cleanup(func() { stallTimeout = old })
}

// SetRoleEndpoint makes stores that are opened by the test ask that URL for the machine's role.
func SetRoleEndpoint(t testing.TB, url string) {
	old := newRole
	newRole = func() credentials.Provider { return &credentials.IAM{Endpoint: url} }
	t.Cleanup(func() { newRole = old })
}
