package bucket

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Signing a URL sends no request, and the ended context would stop one.
func TestEndpointIsNotMadeDualStack(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "made-up")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "made-up")
	ctx, stop := context.WithCancel(t.Context())
	stop()
	for _, host := range []string{"s3.eu-central-1.amazonaws.com", "s3.dualstack.eu-central-1.amazonaws.com"} {
		s, err := openS3("archive", "", Options{Endpoint: "https://" + host, Region: "eu-central-1", PathStyle: true})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.creds.GetWithContext(nil); err != nil { // the client would wait for them under the context
			t.Fatal(err)
		}
		signed, err := s.core.PresignedGetObject(ctx, "archive", "key", time.Minute, nil)
		if err != nil || signed.Host != host {
			t.Errorf("the endpoint %s gives %v, %v", host, signed, err)
		}
	}
}

func TestMissingHardLinksAreNamed(t *testing.T) {
	t.Parallel()
	for errno, named := range map[syscall.Errno]bool{syscall.EPERM: true, syscall.ENOTSUP: true, syscall.EEXIST: false} {
		err := (&dirBucket{}).failed("put", "key", 0, 0, explainLink(&os.LinkError{Op: "link", Err: errno}))
		if strings.Contains(err.Error(), "hard links") != named || errors.Is(err, fs.ErrPermission) {
			t.Errorf("%v gives %v", errno, err)
		}
	}
}
