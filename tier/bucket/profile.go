package bucket

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// A profile provides the credentials of the AWS configuration files. The S3 client's provider does most of that.
// It ignores role_arn, so that another identity would sign, and it cannot run every credential_process.
type profile struct {
	credentials.FileAWSCredentials
	lasting bool // a process gave credentials that do not expire
}

// namedProfile returns the profile that the environment selects, or "".
func namedProfile() string { return cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE")) }

// RetrieveWithCredContext implements credentials.Provider.
func (p *profile) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	p.Profile, p.lasting = cmp.Or(namedProfile(), "default"), false
	settings := profileSettings(p.Profile)
	role := settings["role_arn"]
	switch {
	case role != "" && role == os.Getenv("AWS_ROLE_ARN") && os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return credentials.Value{}, nil // the next source assumes that very role
	case role != "":
		return credentials.Value{}, fmt.Errorf("the profile %[1]s assumes the role %[2]s, which Ledger cannot do; "+
			"use a profile with credential_process = aws configure export-credentials --profile %[1]s", p.Profile, role)
	case settings["credential_process"] != "" && settings["aws_access_key_id"]+settings["sso_role_name"] == "":
		return p.run(cc, settings["credential_process"])
	}
	return p.FileAWSCredentials.RetrieveWithCredContext(cc)
}

// IsExpired implements credentials.Provider.
func (p *profile) IsExpired() bool { return !p.lasting && p.FileAWSCredentials.IsExpired() }

// profileSettings returns the settings of a profile in both files. The S3 client reports files that are unreadable.
func profileSettings(name string) map[string]string {
	home, _ := os.UserHomeDir()
	config := cmp.Or(os.Getenv("AWS_CONFIG_FILE"), filepath.Join(home, ".aws", "config"))
	keys := cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials"))
	settings := section(config, "profile "+name)
	if len(settings) == 0 && name == "default" {
		settings = section(config, name)
	}
	maps.Copy(settings, section(keys, name))
	return settings
}

func section(path, name string) map[string]string {
	file, err := ini.LoadSources(ini.LoadOptions{IgnoreInlineComment: true}, path) // a command may have # or ;
	if err != nil {
		return make(map[string]string)
	}
	return file.Section(name).KeysHash()
}

// processTimeout bounds a credential_process.
const processTimeout = time.Minute

// The forms of quoting in a command. Windows has only the first, because its paths have backslashes.
const (
	windowsQuoting = `"[^"]*"`
	unixQuoting    = `"(?:[^"\\]|\\.)*"|'[^']*'|\\.`
)

// splitCommand returns the words of a command as the AWS CLI does: by the shell's quotes, without expansions.
func splitCommand(command string) (words []string) {
	if _, err := os.Stat(command); err == nil { // the file's parser has removed the quotes around a lone path
		return []string{command}
	}
	quoting := unixQuoting
	if runtime.GOOS == "windows" {
		quoting = windowsQuoting
	}
	quoted := regexp.MustCompile(quoting)
	for _, word := range regexp.MustCompile(`(?:`+quoting+`|\S)+`).FindAllString(command, -1) {
		if word[0] == '#' || word[0] == ';' { // a comment
			break
		}
		words = append(words, quoted.ReplaceAllStringFunc(word, unquote))
	}
	return words
}

func unquote(quoted string) string {
	if quoted[0] == '\\' {
		return quoted[1:]
	}
	inside := quoted[1 : len(quoted)-1]
	if quoted[0] == '\'' || runtime.GOOS == "windows" {
		return inside
	}
	return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(inside)
}

// run gets credentials from a credential_process.
func (p *profile) run(cc *credentials.CredContext, command string) (credentials.Value, error) {
	ctx := context.Background()
	if cc != nil && cc.Context != nil {
		ctx = cc.Context
	}
	ctx, cancel := context.WithTimeout(ctx, processTimeout)
	defer cancel()
	words := splitCommand(command)
	if len(words) == 0 {
		return credentials.Value{}, errors.New("credential_process names no program")
	}
	process := exec.CommandContext(ctx, words[0], words[1:]...)
	process.WaitDelay = time.Second // its children may keep the pipe open
	out, err := process.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		err = fmt.Errorf("%w: %.500q", err, bytes.TrimSpace(exit.Stderr))
	}
	if err != nil {
		return credentials.Value{}, fmt.Errorf("credential_process %s: %w", words[0], err)
	}

	var v credentials.Value // its field names are those of the output
	if err := json.Unmarshal(out, &v); err != nil || v.AccessKeyID == "" {
		return credentials.Value{}, fmt.Errorf("credential_process %s printed no JSON with an AccessKeyId", words[0])
	}
	v.SignerType = credentials.SignatureV4
	p.lasting = v.Expiration.IsZero()
	p.SetExpiration(v.Expiration, credentials.DefaultExpiryWindow)
	return v, nil
}
