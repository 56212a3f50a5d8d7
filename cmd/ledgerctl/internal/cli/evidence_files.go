package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
)

// readEvidenceFile parses a file with a key, checkpoints or a proof.
func readEvidenceFile[T any](path string, parse func([]byte) (T, error)) (value T, err error) {
	f, err := os.Open(path)
	if err != nil {
		return value, err
	}
	text, err := io.ReadAll(io.LimitReader(f, evidence.InputMax+1)) // parse refuses the extra byte
	if err = errors.Join(err, f.Close()); err != nil {
		return value, err
	}
	if value, err = parse(text); err != nil {
		return value, fmt.Errorf("%s: %w", path, err)
	}
	return value, nil
}

// readEvidenceFiles joins the lists in several files.
func readEvidenceFiles[L ~[]T, T any](paths []string, parse func([]byte) (L, error)) (all L, err error) {
	for _, path := range paths {
		list, err := readEvidenceFile(path, parse)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// writeKeyPair creates NAME.key and NAME.pub, or neither.
func writeKeyPair(name string) error {
	private, public, err := evidence.GenerateKey(filepath.Base(name))
	if err != nil {
		return &usageError{err}
	}
	if err := writeNewFile(name+".key", private, 0o600); err != nil {
		return err
	}
	if err := writeNewFile(name+".pub", public, 0o644); err != nil {
		return errors.Join(err, os.Remove(name+".key"))
	}
	return disk.OS().SyncDir(filepath.Dir(name))
}

func writeNewFile(path, line string, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return &hintedError{err, "keys are never overwritten: choose another name"}
	} else if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
