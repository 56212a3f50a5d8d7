// Package storetest has object stores for tests: one in memory that fails at a chosen
// request, and S3 servers, in process and as a process of their own.
package storetest

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/tier/bucket"
)

const user, password = "ledger-test", "ledger-test-secret"

// SetProcessCredentials is for a TestMain. It lets parallel tests, which cannot change the environment, call Fake.
func SetProcessCredentials() {
	if err := os.Setenv("AWS_ACCESS_KEY_ID", user); err != nil {
		panic(err)
	}
	if err := os.Setenv("AWS_SECRET_ACCESS_KEY", password); err != nil {
		panic(err)
	}
}

// setCredentials puts the test servers' credentials where the client looks for them.
func setCredentials(t testing.TB) {
	if os.Getenv("AWS_ACCESS_KEY_ID") == user && os.Getenv("AWS_SECRET_ACCESS_KEY") == password {
		return
	}
	t.Setenv("AWS_ACCESS_KEY_ID", user)
	t.Setenv("AWS_SECRET_ACCESS_KEY", password)
}

// Fake returns the options for an S3 server in this process, in memory, with a bucket
// "ledger". It checks no signatures and knows no locks. wrap, unless nil, sees each request.
func Fake(t testing.TB, wrap func(http.Handler) http.Handler) bucket.Options {
	setCredentials(t)
	store := s3mem.New()
	if err := store.CreateBucket("ledger"); err != nil {
		t.Fatal(err)
	}
	h := gofakes3.New(store, gofakes3.WithLogger(gofakes3.DiscardLog())).Server()
	if wrap != nil {
		h = wrap(h)
	}
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return bucket.Options{Endpoint: s.URL, Region: "us-east-1", PathStyle: true}
}

// Server starts an S3 server with buckets "ledger" and "locked", whose objects can be locked, and
// returns its options. It is the versitygw of LEDGER_VERSITYGW (make test-s3 builds one), or the
// minio of LEDGER_MINIO or the PATH; without both the test is skipped. So it is in the short tier.
func Server(t testing.TB) bucket.Options {
	longtest.SlowSequential(t)
	versity := os.Getenv("LEDGER_VERSITYGW")
	program, err := exec.LookPath("minio")
	if file := os.Getenv("LEDGER_MINIO"); file != "" {
		program, err = file, nil
	}
	if err != nil && versity == "" {
		t.Skip("no S3 server: put the program minio on the PATH, or see make test-s3")
	}
	setCredentials(t)
	address := ports.Reserve(t)
	home := t.TempDir()
	log, err := os.Create(filepath.Join(home, "log"))
	if err != nil {
		t.Fatal(err)
	}
	data := filepath.Join(home, "data")
	cmd := exec.Command(program, "server", "--quiet", "--address", address, "--console-address", "127.0.0.1:0", data)
	if versity != "" {
		versions := filepath.Join(home, "versions")
		if err := errors.Join(os.Mkdir(data, 0o750), os.Mkdir(versions, 0o750)); err != nil {
			t.Fatal(err)
		}
		cmd = exec.Command(versity, "--access", user, "--secret", password, "--region", "us-east-1", "--port", address,
			"posix", "--versioning-dir", versions, data)
	}
	cmd.Env = append(os.Environ(), "MINIO_ROOT_USER="+user, "MINIO_ROOT_PASSWORD="+password, "HOME="+home,
		"MINIO_UPDATE=off", "MINIO_BROWSER=off")
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = log.Close()
		if t.Failed() {
			said, _ := os.ReadFile(log.Name())
			t.Logf("the S3 server said: %s", said)
		}
	})
	if versity == "" {
		awaitMinIO(t, address)
	}
	if err := makeBuckets(t, address); err != nil {
		t.Fatal(err)
	}
	return bucket.Options{Endpoint: "http://" + address, Region: "us-east-1", PathStyle: true}
}

// makeBuckets makes the buckets, as soon as the server answers.
func makeBuckets(t testing.TB, address string) error {
	c, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(user, password, ""), MaxRetries: 1})
	if err != nil {
		return err
	}
	poll.UntilNil(t, "the S3 server answers", func() error {
		err := c.MakeBucket(t.Context(), "ledger", minio.MakeBucketOptions{})
		if minio.ToErrorResponse(err).Code == "BucketAlreadyOwnedByYou" {
			return nil
		}
		return err
	})
	return c.MakeBucket(t.Context(), "locked", minio.MakeBucketOptions{ObjectLocking: true})
}

// AsRoot makes the buckets that the test opens from now on use the server's root user.
func AsRoot(t testing.TB) { setCredentials(t) }

// Root returns the name and password of the server's root user.
func Root() (string, string) { return user, password }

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
