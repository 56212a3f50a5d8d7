package bucket_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/ledger/tier/bucket"
)

// signedWith returns a mock that expects requests with an access key.
func signedWith(t *testing.T, key string) bucket.Options {
	return mock(t, func(w http.ResponseWriter, r *http.Request) {
		if auth := r.Header.Get("Authorization"); !strings.Contains(auth, "Credential="+key) {
			t.Errorf("signed with %q, want %s", auth, key)
		}
		_, _ = io.WriteString(w, "<ListBucketResult/>")
	})
}

func TestProfileAssumesItsRole(t *testing.T) {
	const role = "arn:aws:iam::111122223333:role/archive"
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("RoleArn") != role || !strings.Contains(r.Header.Get("Authorization"), "Credential=BASE") {
			t.Errorf("the request for the role has %v", r.Form)
		}
		_, _ = io.WriteString(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>OFROLE</AccessKeyId>
			<SecretAccessKey>made-up</SecretAccessKey><SessionToken>made-up</SessionToken>
			<Expiration>2200-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`)
	}))
	defer sts.Close()
	for _, variable := range []string{"AWS_PROFILE", "AWS_DEFAULT_PROFILE"} {
		t.Run(variable, func(t *testing.T) {
			o := signedWith(t, "OFROLE")
			_, file := isolate(t)
			writeFile(t, file, "[base]\naws_access_key_id = BASE\naws_secret_access_key = made-up\n")
			writeFile(t, file+".config", "[profile archive]\nsource_profile = base\nrole_arn = "+role+"\n")
			t.Setenv(variable, "archive")
			t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL)
			if err := listError(t.Context(), mustOpen(t, o)); err != nil {
				t.Error(err)
			}
		})
	}
}

// A pod's web identity applies only if the profile has no credentials.
func TestProfileOutranksWebIdentity(t *testing.T) {
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
			<AccessKeyId>OFPOD</AccessKeyId><SecretAccessKey>made-up</SecretAccessKey>
			<SessionToken>made-up</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`)
	}))
	defer sts.Close()
	for profile, key := range map[string]string{"archive": "OFPROFILE", "regional": "OFPOD", "": "OFPOD"} {
		t.Run(profile, func(t *testing.T) {
			o := signedWith(t, key)
			_, file := isolate(t)
			writeFile(t, file, "[archive]\naws_access_key_id = OFPROFILE\naws_secret_access_key = made-up\n")
			writeFile(t, file+".config", "[profile regional]\nregion = eu-west-1\n")
			writeFile(t, file+".token", "made-up")
			t.Setenv("AWS_PROFILE", profile)
			t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", file+".token")
			t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::111122223333:role/pod")
			t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL)
			if err := listError(t.Context(), mustOpen(t, o)); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestFailedRenewalKeepsValidKeys(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	o := signedWith(t, "FROMPROCESS")
	_, file := isolate(t)
	writeFile(t, file, "[default]\ncredential_process = cat "+file+".keys\n")
	writeFile(t, file+".keys", `{"Version": 1, "AccessKeyId": "FROMPROCESS", "SecretAccessKey": "made-up",
		"Expiration": "2200-01-01T00:00:00Z"}`)
	b := mustOpen(t, o)
	if err := listError(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	writeFile(t, file+".keys", "broken")
	bucket.AgeCredentials(b, time.Hour)
	if err := listError(t.Context(), b); err != nil {
		t.Errorf("with keys that are valid for another hour: %v", err)
	}
	bucket.AgeCredentials(b, -time.Second)
	if err := listError(t.Context(), b); !errors.Is(err, bucket.ErrCredentials) {
		t.Errorf("with expired keys: %v", err)
	}
}

func TestVariablesOfMinIO(t *testing.T) {
	o := signedWith(t, "OFMINIO")
	isolate(t)
	t.Setenv("MINIO_ACCESS_KEY", "OFMINIO")
	t.Setenv("MINIO_SECRET_KEY", "made-up")
	if err := listError(t.Context(), mustOpen(t, o)); err != nil {
		t.Error(err)
	}
}

func TestCredentialProcess(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	const script = `#!/bin/sh
printf '[%s]' "$1" >>"$0.runs"
echo '{"Version": 1, "AccessKeyId": "FROMPROCESS", "SecretAccessKey": "made-up"}'
`
	for arguments, want := range map[string]string{` "a b" c`: "[a b]",
		` 'a; "b"' c`: `[a; "b"]`, ` a\ b`: "[a b]"} {
		o := signedWith(t, "FROMPROCESS")
		_, file := isolate(t)
		program := filepath.Join(t.TempDir(), "get keys")
		if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		writeFile(t, file, "[default]\ncredential_process = \""+program+`"`+arguments+"\n")
		b := mustOpen(t, o)
		for range 3 {
			if err := listError(t.Context(), b); err != nil {
				t.Fatal(err)
			}
		}
		if runs, err := os.ReadFile(program + ".runs"); err != nil || string(runs) != want {
			t.Errorf("the process ran with %q, %v; want %q, once", runs, err, want)
		}
	}
}

func TestFailedCredentialProcess(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	o := mock(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	_, file := isolate(t)
	writeFile(t, file, "[default]\ncredential_process = false\n")
	err := listError(t.Context(), mustOpen(t, o))
	if !errors.Is(err, bucket.ErrCredentials) || !strings.Contains(err.Error(), "credential_process") {
		t.Errorf("error %v", err)
	}
}
