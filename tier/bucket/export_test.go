package bucket

import (
	"testing"
	"time"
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

// AgeCredentials makes the credentials of an S3 bucket due for renewal, and expire after a time.
func AgeCredentials(b *S3, left time.Duration) {
	s := b.sources
	s.renewAt, s.expires = time.Now().Add(-time.Second), time.Now().Add(left)
}

type S3 = s3Bucket

var OpenDir = openDir
