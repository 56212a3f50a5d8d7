package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	file, err := ini.Load(path)
	if err != nil {
		return make(map[string]string)
	}
	return file.Section(name).KeysHash()
}

// processTimeout bounds a credential_process.
const processTimeout = time.Minute

// A word of a command is a run of other characters than spaces, and of text in double quotes.
var commandWord = regexp.MustCompile(`(?:"[^"]*"|\S)+`)

// run gets credentials from a credential_process.
func (p *profile) run(cc *credentials.CredContext, command string) (credentials.Value, error) {
	ctx := context.Background()
	if cc != nil && cc.Context != nil {
		ctx = cc.Context
	}
	ctx, cancel := context.WithTimeout(ctx, processTimeout)
	defer cancel()
	words := commandWord.FindAllString(command, -1)
	if _, err := os.Stat(command); err == nil { // the file's parser has removed the quotes around a lone path
		words = []string{command}
	}
	for i, word := range words {
		words[i] = strings.ReplaceAll(word, `"`, "")
	}
	process := exec.CommandContext(ctx, words[0], words[1:]...)
	process.WaitDelay = time.Second // its children may keep the pipe open
	out, err := process.Output()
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
