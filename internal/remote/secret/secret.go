// Package secret reads files that hold credentials.
package secret

import (
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/ledger/internal/descriptors"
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
