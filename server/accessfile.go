package server

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/secret"
	"example.com/ledger/internal/text/textio"
)

func readAccess(file string) (names map[string]string, rules map[string][]rule, err error) {
	b, err := secret.Read(file)
	if err != nil {
		return nil, nil, err
	}
	names, rules, err = parseAccess(b)
	if err != nil {
		return nil, nil, fmt.Errorf("ledger: %s: %w", file, err)
	}
	return names, rules, nil
}

// readTokenAccess is readAccess for a file with one token, which may do everything.
func readTokenAccess(file string) (names map[string]string, rules map[string][]rule, err error) {
	token, err := ReadToken(file)
	if err != nil {
		return nil, nil, err
	}
	return map[string]string{tokenKey(token): "admin"}, map[string][]rule{"admin": {{RoleAdmin, []string{"*"}}}}, nil
}

// parseAccess returns each credential's principal, and each principal's rules.
func parseAccess(b []byte) (names map[string]string, rules map[string][]rule, err error) {
	names, rules = make(map[string]string), make(map[string][]rule)
	lines, err := textio.ConfigLines(b)
	if err != nil {
		return nil, nil, err
	}
	for i, line := range lines {
		n, f := i+1, strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		if len(f) < 4 {
			return nil, nil, fmt.Errorf("line %d: want PRINCIPAL cert|sha256:HEX ROLES GLOB…", n)
		}
		credential, err := parseCredential(f[0], f[1])
		if err == nil && names[credential] != "" && names[credential] != f[0] {
			err = fmt.Errorf("the credential already belongs to %s", names[credential])
		}
		r := rule{globs: f[3:]}
		if err == nil {
			r.roles, err = parseRoles(f[2])
		}
		for _, g := range r.globs {
			if err == nil {
				err = checkPattern(g)
			}
		}
		if err != nil {
			return nil, nil, fmt.Errorf("line %d: %w", n, err)
		}
		names[credential] = f[0]
		rules[f[0]] = append(rules[f[0]], r)
	}
	return names, rules, nil
}

// wildcards are the parts of a pattern that stand for other characters.
var wildcards = lazyregexp.New(`\[(\\.|[^\]])*\]|[*?]`)

// checkPattern refuses a pattern that no stream name can match. Such a word is a mistake, often a
// comment in another syntax, whose other words would become grants.
func checkPattern(pattern string) error {
	if _, err := path.Match(pattern, ""); err != nil {
		return fmt.Errorf("%q: %w", pattern, err)
	}
	example := strings.ReplaceAll(wildcards.ReplaceAllString(pattern, "x"), `\`, "")
	if metafile.CheckName(example) != nil {
		return fmt.Errorf(`%q cannot match a stream name: separate patterns with spaces, and start a comment with " #"`,
			pattern)
	}
	return nil
}

func parseCredential(name, text string) (string, error) {
	if text == "cert" {
		return "cert:" + name, nil
	}
	digits, ok := strings.CutPrefix(text, "sha256:")
	if sum, err := hex.DecodeString(digits); !ok || err != nil || len(sum) != sha256.Size {
		return "", errors.New("a credential is cert, or sha256: with 64 hex digits")
	}
	return strings.ToLower(text), nil
}

func parseRoles(text string) (roles Role, err error) {
	for name := range strings.SplitSeq(text, ",") {
		switch name {
		case "read":
			roles |= RoleRead
		case "append":
			roles |= RoleAppend
		case "admin":
			roles |= RoleAdmin
		default:
			return 0, fmt.Errorf("unknown role %q: use read, append or admin", name)
		}
	}
	return roles, nil
}
