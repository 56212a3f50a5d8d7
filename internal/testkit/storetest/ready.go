package storetest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
)

// awaitMinIO waits until MinIO has loaded the settings of its buckets. It accepts requests before that, and the
// load can then undo a change, such as a default retention. /minio/health/ready does not wait for it.
func awaitMinIO(t testing.TB, address string) {
	client := &http.Client{Timeout: 10 * time.Second}
	poll.UntilNil(t, "MinIO is ready", func() error {
		response, err := client.Head("http://" + address + "/minio/health/cluster")
		if err != nil {
			return err
		}
		_ = response.Body.Close() // it is empty
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %s", response.Status)
		}
		return nil
	})
}
