package bucket

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// anonymousFor is how long requests stay anonymous before the sources are tried again.
const anonymousFor = time.Minute

// A source is a place that may have credentials.
type source struct {
	name string
	credentials.Provider
	unused func(error) bool // reports whether an error only means that the source is not set up
}

// newRole returns the provider of the machine's role. Tests replace it.
var newRole = func() credentials.Provider { return new(credentials.IAM) }

// A chain provides the credentials of the first source that has any. Unlike the S3 client's own
// chain, it fails if a source is set up and broken. credentials.Credentials serializes its calls.
type chain struct {
	sources   []source
	current   *source                // the last one that had credentials
	retryAt   time.Time              // while anonymous
	anonymous atomic.Pointer[string] // why no source has credentials, or nil
}

func newChain() *chain {
	return &chain{sources: []source{
		{"environment", new(credentials.EnvAWS), nil},
		{"MinIO environment", new(credentials.EnvMinio), nil},
		{"AWS files", new(profile), noProfile},
		{"role", newRole(), noRole},
	}}
}

func noProfile(err error) bool {
	if namedProfile() != "" {
		return false
	}
	if _, homeErr := os.UserHomeDir(); homeErr != nil && homeErr.Error() == err.Error() {
		return true
	}
	path, ok := errors.AsType[*fs.PathError](err) // a credential_process that cannot start has another Op
	return ok && path.Op == "open" || strings.Contains(err.Error(), `section "default" does not exist`)
}

func noRole(error) bool {
	return os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE")+os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+
		os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") == ""
}

// RetrieveWithCredContext implements credentials.Provider.
func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	reasons := []string{"AWS_ACCESS_KEY_ID is not set"}
	for i := range c.sources {
		s := &c.sources[i]
		v, err := s.RetrieveWithCredContext(cc)
		switch {
		case err != nil && s != c.current && s.unused != nil && s.unused(err):
			reasons = append(reasons, fmt.Sprintf("%s: %v", s.name, err))
		case errors.As(err, new(*url.Error)): // a network failure, which may pass
			return credentials.Value{}, fmt.Errorf("credentials: %s: %w", s.name, err)
		case err != nil: // not wrapped: a missing token file must not match fs.ErrNotExist like a missing object
			return credentials.Value{}, fmt.Errorf("%w: %s: %v", ErrCredentials, s.name, err)
		case (v.AccessKeyID == "") != (v.SecretAccessKey == ""):
			return credentials.Value{}, fmt.Errorf("%w: %s: only one of the access key and the secret key is set",
				ErrCredentials, s.name)
		case v.AccessKeyID != "":
			c.current = s
			c.anonymous.Store(nil)
			return v, nil
		}
	}
	c.current, c.retryAt = nil, time.Now().Add(anonymousFor)
	c.anonymous.Store(new(strings.Join(reasons, "; ")))
	return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
}

// Retrieve implements credentials.Provider.
func (c *chain) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider.
func (c *chain) IsExpired() bool {
	if c.current != nil {
		return c.current.IsExpired()
	}
	return time.Now().After(c.retryAt)
}
