package bucket_test

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"example.com/ledger/tier/bucket"
)

func TestProfileWithRoleIsRefused(t *testing.T) {
	const role = "role_arn = arn:aws:iam::111122223333:role/archive\n"
	const keys = "aws_access_key_id = made-up\naws_secret_access_key = made-up\n"
	for name, c := range map[string]struct{ variable, config, credentials string }{
		"named":            {"AWS_PROFILE", "[profile archive]\nsource_profile = base\n" + role, "[base]\n" + keys},
		"as the default":   {"AWS_DEFAULT_PROFILE", "[profile archive]\n" + role, "[default]\n" + keys},
		"its own source":   {"AWS_PROFILE", "[profile archive]\nsource_profile = archive\n" + role, "[archive]\n" + keys},
		"default":          {"", "[default]\ncredential_source = EcsContainer\n" + role, ""},
		"credentials file": {"", "", "[default]\n" + keys + role},
	} {
		t.Run(name, func(t *testing.T) {
			o := mock(t, func(http.ResponseWriter, *http.Request) { t.Error("a request was sent") })
			_, file := isolate(t)
			writeFile(t, file, c.credentials)
			writeFile(t, file+".config", c.config)
			if c.variable != "" {
				t.Setenv(c.variable, "archive")
			}
			err := put(t, mustOpen(t, o), "key", "body")
			if !errors.Is(err, bucket.ErrCredentials) || !strings.Contains(err.Error(), "role/archive") {
				t.Errorf("%v, want ErrCredentials with the role", err)
			}
		})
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
	for arguments, want := range map[string]string{"": "[]", ` "a b" c`: "[a b]", ` "a b"`: "[a b]",
		` 'a; "b"' c`: `[a; "b"]`, ` a\ b`: "[a b]", " # a comment": "[]"} {
		o := mock(t, func(w http.ResponseWriter, r *http.Request) {
			if auth := r.Header.Get("Authorization"); !strings.Contains(auth, "FROMPROCESS") {
				t.Errorf("signed with %q", auth)
			}
			_, _ = io.WriteString(w, "<ListBucketResult/>")
		})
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

func TestFailedCredentialProcessShowsItsMessage(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	o := mock(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	_, file := isolate(t)
	writeFile(t, file, "[default]\ncredential_process = sh -c 'echo sign in again >&2; exit 255'\n")
	err := listError(t.Context(), mustOpen(t, o))
	if err == nil || !strings.Contains(err.Error(), "sign in again") {
		t.Errorf("error %v", err)
	}
}
