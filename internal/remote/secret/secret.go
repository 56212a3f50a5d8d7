// Package secret reads and writes files that hold credentials.
package secret

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/text/textio"
)

// secretMax is the size of the largest file.
const secretMax = 1 << 20

// Read reads a file, and refuses one that other users can access.
func Read(path string) ([]byte, error) {
	f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	if !isPrivate(info) {
		return nil, fmt.Errorf("ledger: %s has mode %04o: others have rights to it; want 0600, or 0440 if root owns it",
			path, info.Mode().Perm())
	}
	b, err := io.ReadAll(io.LimitReader(f, secretMax+1))
	if err == nil && len(b) > secretMax {
		err = fmt.Errorf("%s has more than %d bytes", path, secretMax)
	}
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	return b, nil
}

// ReadToken returns the text of such a file without surrounding white space.
func ReadToken(path string) (string, error) {
	b, err := Read(path)
	if err != nil {
		return "", err
	}
	text, err := textio.Decode(b)
	if err != nil {
		return "", fmt.Errorf("ledger: %s: %w", path, err)
	}
	token := strings.TrimSpace(text)
	if token == "" {
		return "", fmt.Errorf("ledger: %s has no token", path)
	}
	return token, nil
}

// Save puts a token into a file that only its owner can read, in place of one that is there.
func Save(path, token string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	f, err := descriptors.CreateTemp(filepath.Dir(path), ".token-*") // mode 0600
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	_, err = f.WriteString(token + "\n")
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
		return fmt.Errorf("ledger: %w", err)
	}
	return nil
}

// LocalPath returns the file in which a server leaves a token for other programs of the same user on this machine.
func LocalPath(name string) (string, error) {
	dir := os.Getenv("XDG_RUNTIME_DIR")
	if dir == "" {
		var err error
		if dir, err = os.UserCacheDir(); err != nil {
			return "", err
		}
	}
	return filepath.Join(dir, "ledger", name+".token"), nil
}
