package storetest

import (
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"example.com/ledger/tier/bucket"
)

// LockByDefault gives a bucket of Server that has Object Lock a default retention of one day.
func LockByDefault(t testing.TB, o bucket.Options, name string) {
	t.Helper()
	c, err := minio.New(strings.TrimPrefix(o.Endpoint, "http://"),
		&minio.Options{Creds: credentials.NewStaticV4(user, password, ""), MaxRetries: 1})
	if err == nil {
		err = c.SetObjectLockConfig(t.Context(), name, new(minio.Compliance), new(uint(1)), new(minio.Days))
	}
	if err != nil {
		t.Fatal(err)
	}
}
