package restore

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/store/local"
)

func TestJobsOnOneBackupTakeTurns(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "fills")
	s.saveAll()
	endRestore := must(AwaitBackups(t.Context(), Options{Backups: []string{s.backup, s.backup + "/."}}))
	second, stop := context.WithCancel(t.Context())
	defer stop()
	endSecond, err := AwaitBackups(second, Options{Backups: []string{s.backup}, Warn: func(string) { stop() }})
	if err != nil {
		t.Fatalf("a restore waits for another one: %v", err)
	}
	endSecond()
	waited := false
	check(local.Backup(t.Context(), s.root, s.backup, local.BackupOptions{OnNote: func(text string) {
		waited = strings.Contains(text, "is running")
		endRestore()
	}}))
	if !waited {
		t.Error("the backup has not waited for the restore")
	}

	endBackup := must(backup.BeginWriting(t.Context(), s.backup, nil))
	defer endBackup()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	_, err = AwaitBackups(ctx, Options{Backups: []string{s.backup}, Warn: func(string) { giveUp() }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("beside a backup, the restore gives %v", err)
	}
}

// The refused run of a replaced machine neither brings back a removed stream, nor hides a new one.
func TestReplacedMachineLeavesTheContents(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "fills")
	removed := s.createIn(s.root, "scratch")
	s.appendTo(filepath.Join(s.root, "fills"), 2)
	s.saveAll()
	first := s.root
	s.root = t.TempDir()
	s.restore(Options{Backups: []string{s.backup}, Dest: s.root})
	s.appendTo(filepath.Join(s.root, "fills"), 2)
	check(s.removeFrom(s.root, "scratch"))
	added := s.createIn(s.root, "new")
	s.adopt()
	if err := local.Backup(t.Context(), first, s.backup, local.BackupOptions{}); !errors.Is(err, backup.ErrNotOwner) {
		t.Fatalf("the replaced machine's backup gives %v", err)
	}
	c := must(backup.ReadContents(s.backup))
	if c.Removed[removed].IsZero() || c.Streams["new"] != added {
		t.Errorf("the contents are %+v", c)
	}
}
