package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/smithy-go/logging"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// anonymousFor is how long requests stay anonymous before the sources are tried again.
const anonymousFor = time.Minute

// renewalPause is the longest wait between two attempts to renew credentials that are still valid.
const renewalPause = 30 * time.Second

// A credentialSource gives the S3 client the keys in the environment, or else the credentials that Amazon's SDK finds.
// It fails if a source is set up and broken. credentials.Credentials serializes its calls.
type credentialSource struct {
	region    string                 // of the bucket, for assuming a role; may be ""
	renewAt   time.Time              // zero if the credentials do not expire
	current   credentials.Value      // the last ones from the SDK
	expires   time.Time              // when current stops being valid; zero if there are none, or if they do not expire
	hasRole   bool                   // the machine's role has given credentials
	anonymous atomic.Pointer[string] // why there are no credentials, or nil
}

// RetrieveWithCredContext implements credentials.Provider.
func (s *credentialSource) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	s.anonymous.Store(nil)
	// The SDK knows no variables of MinIO, and would pass over half a pair of keys for another identity.
	for _, variables := range []credentials.Provider{new(credentials.EnvAWS), new(credentials.EnvMinio)} {
		v, _ := variables.RetrieveWithCredContext(cc) // reading variables does not fail
		if (v.AccessKeyID == "") != (v.SecretAccessKey == "") {
			return v, fmt.Errorf("%w: environment: only one of the access key and the secret key is set",
				ErrCredentials)
		}
		if v.AccessKeyID != "" {
			s.renewAt = time.Time{}
			return v, nil
		}
	}
	ctx := context.Background()
	if cc != nil && cc.Context != nil {
		ctx = cc.Context
	}
	v, err := s.fromSDK(ctx)
	switch {
	case err == nil:
		return v, nil
	case time.Now().Before(s.expires): // renewal begins early, so a failure leaves time to retry
		s.renewAt = time.Now().Add(min(renewalPause, time.Until(s.expires)/2))
		return s.current, nil
	case ctx.Err() != nil, errors.As(err, new(*url.Error)): // a failure that may pass
		return v, fmt.Errorf("credentials: %w", err)
	}
	// Not wrapped: a missing token file must not match fs.ErrNotExist like a missing object.
	return v, fmt.Errorf("%w: %v", ErrCredentials, err)
}

// fromSDK reads the AWS files each time, so that a running server finds new keys.
func (s *credentialSource) fromSDK(ctx context.Context) (credentials.Value, error) {
	settings, err := s.loadSettings(ctx)
	if err != nil {
		return credentials.Value{}, err
	}
	asksMachine := hasNoSource(settings)
	found, err := settings.Credentials.Retrieve(ctx)
	neverHadAny := !s.hasRole && s.expires.IsZero()
	if err != nil && asksMachine && neverHadAny && ctx.Err() == nil {
		s.renewAt = time.Now().Add(anonymousFor)
		s.anonymous.Store(new("AWS_ACCESS_KEY_ID is not set, no profile has any, and the machine has no role: " +
			err.Error()))
		return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
	}
	if err != nil {
		return credentials.Value{}, err
	}
	s.hasRole, s.renewAt, s.expires = asksMachine, time.Time{}, time.Time{}
	if found.CanExpire { // a request must not outlast its credentials
		s.renewAt = found.Expires.Add(-time.Until(found.Expires) / 5)
		s.expires = found.Expires
	}
	s.current = credentials.Value{AccessKeyID: found.AccessKeyID, SecretAccessKey: found.SecretAccessKey,
		SessionToken: found.SessionToken, SignerType: credentials.SignatureV4}
	return s.current, nil
}

// loadSettings lets a profile that the environment names outrank a pod's web identity. The SDK does so only for a
// profile that the program names. A profile without credentials, such as one with only a region, leaves the pod's.
func (s *credentialSource) loadSettings(ctx context.Context) (aws.Config, error) {
	region, quiet := config.WithDefaultRegion(cmp.Or(s.region, "us-east-1")), config.WithLogger(logging.Nop{})
	if profile := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE")); profile != "" {
		settings, err := config.LoadDefaultConfig(ctx, region, quiet, config.WithSharedConfigProfile(profile))
		if err != nil || !hasNoSource(settings) {
			return settings, err
		}
	}
	return config.LoadDefaultConfig(ctx, region, quiet)
}

// hasNoSource reports whether nothing is set up, so that the SDK would ask for the machine's role.
func hasNoSource(settings aws.Config) bool {
	return aws.IsCredentialsProvider(settings.Credentials, (*ec2rolecreds.Provider)(nil))
}

// Retrieve implements credentials.Provider.
func (s *credentialSource) Retrieve() (credentials.Value, error) {
	return s.RetrieveWithCredContext(nil)
}

// IsExpired implements credentials.Provider.
func (s *credentialSource) IsExpired() bool {
	return !s.renewAt.IsZero() && time.Now().After(s.renewAt)
}
