package restore

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/verify"
)

// filesIn returns the content of each file below dir.
func filesIn(dir string) map[string]string {
	all := map[string]string{}
	check(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			all[path] = string(must(os.ReadFile(path)))
		}
		return err
	}))
	return all
}

func (s *scene) createSet(name string) {
	keyed := must(schema.New(schema.Nanosecond, schema.Field{Name: "key", Kind: schema.U64}))
	o := partition.Options{Schema: keyed, Capacity: 4, Partitions: 2, Key: "key"}
	check(must(partition.Create(filepath.Join(s.root, name), o)).Close())
}

func (s *scene) backUpFrom(root string, o local.BackupOptions) error {
	return local.Backup(s.t.Context(), root, s.backup, o)
}

func TestNoWriterOpensABackup(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id := s.createIn(s.root, "fills")
	times := s.appendTo(filepath.Join(s.root, "fills"), 6)
	s.createSet("orders")
	s.saveAll()
	second, singles := t.TempDir(), t.TempDir()
	check(local.Backup(t.Context(), s.backup, second, local.BackupOptions{}))
	must(stream.Backup(t.Context(), filepath.Join(s.root, "fills"), filepath.Join(singles, "fills")))
	must(partition.BackupWith(t.Context(), filepath.Join(s.root, "orders"), filepath.Join(singles, "orders"),
		stream.BackupOptions{}))
	for _, dir := range []string{s.backup, second, singles} {
		before := filesIn(dir)
		_, errStream := stream.Open(filepath.Join(dir, "fills"), stream.OpenOptions{})
		_, errSet := partition.Open(filepath.Join(dir, "orders"), partition.OpenOptions{})
		_, errCluster := cluster.Create(dir, cluster.Options{Listen: "127.0.0.1:0"})
		refusals := []error{errStream, errSet, errCluster}
		if dir != singles {
			_, errServer := server.OpenRegistry(dir, server.RegistryOptions{})
			_, errCreate := stream.Create(filepath.Join(dir, "new"), stream.Options{Schema: timeOnly})
			refusals = append(refusals, errServer, errCreate)
		}
		for i, err := range refusals {
			if !errors.Is(err, backup.ErrRefused) || !strings.Contains(err.Error(), "ledgerctl restore "+dir) {
				t.Errorf("writer %d in %s gives %v", i, dir, err)
			}
		}
		check(must(server.OpenRegistry(dir, server.RegistryOptions{ReadOnly: true})).Close())
		if !maps.Equal(filesIn(dir), before) {
			t.Errorf("%s has changed", dir)
		}
	}
	dest := t.TempDir()
	sources := []string{filepath.Join(singles, "fills"), filepath.Join(singles, "orders")}
	got := s.restore(Options{Backups: sources, Dest: dest})
	if !slices.Equal(got.times[id], times) || len(got.times) != 3 || got.said != "" {
		t.Errorf("the restore of single copies gives %+v", got)
	}
	s.appendTo(filepath.Join(dest, "fills"), 1)
}

func TestRepairedCopyStaysABackup(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	dir, copied := filepath.Join(s.root, "fills"), filepath.Join(s.backup, "fills")
	s.createIn(s.root, "fills")
	s.appendTo(dir, 8)
	s.appendTo(dir, 4)
	must(stream.Backup(t.Context(), dir, copied))
	check(os.Remove(filepath.Join(copied, segment.Name(4))))
	must(verify.Repair(t.Context(), copied, verify.RepairOptions{Apply: true}))
	if _, err := stream.Open(copied, stream.OpenOptions{}); !errors.Is(err, backup.ErrRefused) {
		t.Errorf("a writer gives %v", err)
	}
}

// The backup has the stream's tier settings, so it could fence the stream, and expire its archive.
func TestBackupNeverOwnsTheBucket(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	dir, copied := filepath.Join(s.root, "fills"), filepath.Join(s.backup, "fills")
	s.createIn(s.root, "fills")
	s.appendTo(dir, 4)
	must(stream.Alter(dir, stream.Change{Tier: new(s.bucket.String())}, stream.OpenOptions{}))
	s.saveAll()
	if err := s.uploadFrom(copied); !errors.Is(err, backup.ErrRefused) {
		t.Errorf("the first upload gives %v", err)
	}
	check(s.uploadFrom(dir))
	if err := s.tierOf(copied).Adopt(t.Context()); !errors.Is(err, backup.ErrRefused) {
		t.Errorf("the adoption gives %v", err)
	}
}

func TestDrillCannotDisplaceProduction(t *testing.T) {
	t.Parallel()
	sources := map[string]func(s *scene, drill string){
		"restore": func(s *scene, drill string) { s.restore(Options{Backups: []string{s.backup}, Dest: drill}) },
		"Go":      func(s *scene, drill string) { check(local.Restore(s.t.Context(), s.backup, drill)) },
		"bucket":  func(s *scene, drill string) { s.restore(Options{Buckets: []tier.Settings{s.bucket}, Dest: drill}) },
		"copy": func(s *scene, drill string) {
			check(sim.Copy(disk.OS(), drill, disk.OS(), s.root))
			if disk.Origin(disk.OS(), filepath.Join(drill, "fills", metafile.CursorFile)) == 0 {
				s.t.Skip("this system does not tell a file from its copy")
			}
			s.appendTo(filepath.Join(drill, "fills"), 1)
		},
	}
	changes := map[string]func(s *scene, drill string){
		"nothing": func(*scene, string) {},
		"append":  func(s *scene, drill string) { s.appendTo(filepath.Join(drill, "fills"), 8) },
		"rename": func(_ *scene, drill string) {
			check(os.Rename(filepath.Join(drill, "fills"), filepath.Join(drill, "other")))
		},
		"replace": func(s *scene, drill string) {
			check(s.removeFrom(drill, "fills"))
			s.createIn(drill, "fills")
		},
	}
	for source, begin := range sources {
		for change, apply := range changes {
			t.Run(source+"/"+change, func(t *testing.T) {
				t.Parallel()
				s, drill := newScene(t), t.TempDir()
				id, dir := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills")
				times := s.appendTo(dir, 5)
				check(s.uploadFrom(dir))
				s.saveAll()
				begin(s, drill)
				apply(s, drill)
				for range 2 { // the drill first continues the copy, and then differs from it
					before := filesIn(s.backup)
					err := s.backUpFrom(drill, local.BackupOptions{})
					if !errors.Is(err, backup.ErrNotOwner) || !maps.Equal(filesIn(s.backup), before) {
						t.Fatalf("the drill's backup gives %v", err)
					}
					times = append(times, s.appendTo(dir, 2)...)
					s.saveAll()
				}
				check(s.backUpFrom(drill, local.BackupOptions{Adopt: true}))
				check(s.backUpFrom(drill, local.BackupOptions{}))
				if err := s.backUpFrom(s.root, local.BackupOptions{}); change != "replace" && err == nil {
					t.Error("the earlier owner is not refused")
				}
				if change == "replace" { // production would have to record the removal of the drill's stream
					return
				}
				s.adopt()
				s.saveAll()
				got := s.restore(Options{Backups: []string{s.backup}, OnlyListed: true})
				if !slices.Equal(got.times[id], times) {
					t.Errorf("the restore has %v, want %v: %s", got.times[id], times, got.said)
				}
			})
		}
	}
}

// The adoption comes before the first writer, which begins another lineage.
func TestUnopenedCopyCannotRemoveAStreamFromTheBackup(t *testing.T) {
	t.Parallel()
	s, drill := newScene(t), t.TempDir()
	s.createIn(s.root, "fills")
	s.appendTo(filepath.Join(s.root, "fills"), 5)
	s.saveAll()
	check(sim.Copy(disk.OS(), drill, disk.OS(), s.root))
	if disk.Origin(disk.OS(), filepath.Join(drill, "fills", metafile.CursorFile)) == 0 {
		t.Skip("this system does not tell a file from its copy")
	}
	check(s.removeFrom(drill, "fills"))
	s.createIn(drill, "fills")
	before := filesIn(s.backup)
	err := s.backUpFrom(drill, local.BackupOptions{})
	if !errors.Is(err, backup.ErrNotOwner) || !maps.Equal(filesIn(s.backup), before) {
		t.Errorf("the drill's backup gives %v", err)
	}
}

// An earlier release could serve a backup, and opened only the streams that got records.
func TestFormerBackupKeepsItsQuietStreams(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for _, name := range []string{"busy", "quiet"} {
		s.createIn(s.root, name)
		s.appendTo(filepath.Join(s.root, name), 5)
	}
	s.saveAll()
	check(os.RemoveAll(filepath.Join(s.backup, "busy")))
	check(os.Rename(filepath.Join(s.root, "busy"), filepath.Join(s.backup, "busy")))
	if err := backup.CheckWritable(disk.OS(), filepath.Join(s.backup, "quiet")); err != nil {
		t.Error(err)
	}
}

func TestOneAdoptionAfterTheRestoreOfOneStream(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	fills, orders := s.createIn(s.root, "fills"), s.createIn(s.root, "orders")
	s.saveAll()
	check(os.RemoveAll(filepath.Join(s.root, "fills")))
	s.restore(Options{Backups: []string{s.backup}, Dest: s.root, Streams: []string{"fills"}})
	later := s.appendTo(filepath.Join(s.root, "orders"), 2)
	if err := s.backUpFrom(s.root, local.BackupOptions{}); !errors.Is(err, backup.ErrNotOwner) {
		t.Errorf("before the adoption, the backup gives %v", err)
	}
	if got := s.restore(Options{Backups: []string{s.backup}}); !slices.Equal(got.times[orders], later) {
		t.Errorf("the other stream is not copied: %+v", got)
	}
	s.adopt()
	times := s.appendTo(filepath.Join(s.root, "fills"), 3)
	s.saveAll()
	if got := s.restore(Options{Backups: []string{s.backup}}); !slices.Equal(got.times[fills], times) || got.said != "" {
		t.Errorf("after the adoption, the restore gives %+v", got)
	}
}

func TestBackupRefusesAnUnmountedShare(t *testing.T) {
	t.Parallel()
	jobs := map[string]func(s *scene, dest string, startOver bool) error{
		"directory": func(s *scene, dest string, startOver bool) error {
			return local.Backup(t.Context(), s.root, dest, local.BackupOptions{StartOver: startOver})
		},
		"rotating streams": func(s *scene, dest string, startOver bool) error {
			check(errors.Join(s.removeFrom(s.root, "fills"), os.RemoveAll(filepath.Join(s.root, "orders"))))
			s.createIn(s.root, "fills")
			return local.Backup(t.Context(), s.root, dest, local.BackupOptions{StartOver: startOver})
		},
		"stream": func(s *scene, dest string, startOver bool) error {
			dir := filepath.Join(s.root, "fills")
			_, err := stream.BackupWith(t.Context(), dir, dest, stream.BackupOptions{StartOver: startOver})
			return err
		},
		"set": func(s *scene, dest string, startOver bool) error {
			dir := filepath.Join(s.root, "orders")
			_, err := partition.BackupWith(t.Context(), dir, dest, stream.BackupOptions{StartOver: startOver})
			return err
		},
	}
	for name, job := range jobs {
		for _, paths := range [][2]string{{".", "."}, {"a/b", "a/b"}, {"2026/12/31", "2027/01/01"}} {
			s, mount := newScene(t), filepath.Join(t.TempDir(), "mount")
			s.createIn(s.root, "fills")
			s.createSet("orders")
			check(job(s, filepath.Join(mount, paths[0]), false))
			check(errors.Join(os.Rename(mount, mount+".share"), os.Mkdir(mount, 0o700)))
			dest := filepath.Join(mount, paths[1])
			for range 2 {
				err := job(s, dest, false)
				if !errors.Is(err, stream.ErrNotFound) || len(must(os.ReadDir(mount))) > 0 {
					t.Errorf("%s to %s: the backup gives %v", name, paths[1], err)
				}
			}
			check(job(s, dest, true))
			check(job(s, dest, false))
		}
	}
}

func TestBackupNamesNestedStreams(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id := s.createIn(s.root, "orders")
	s.createIn(s.root, "eu/desk/fills")
	err := s.backUpFrom(s.root, local.BackupOptions{})
	nested := filepath.Join(s.root, "eu", "desk", "fills")
	if err == nil || !strings.Contains(err.Error(), nested) {
		t.Errorf("the backup gives %v", err)
	}
	if _, copied := s.restore(Options{Backups: []string{s.backup}}).times[id]; !copied {
		t.Error("the other stream is not copied")
	}
	plan := must(NewPlan(t.Context(), Options{Backups: []string{s.root}, Dest: t.TempDir(), Warn: func(string) {}}))
	if problems := plan.Problems(); len(problems) != 1 || !strings.Contains(problems[0].Error(), nested) {
		t.Errorf("a restore from the directory has the problems %v", problems)
	}
	check(os.Rename(nested, filepath.Join(s.root, "fills")))
	must(stream.Backup(t.Context(), filepath.Join(s.root, "fills"), nested))
	check(s.backUpFrom(s.root, local.BackupOptions{OnNote: func(string) {}}))
}

func TestWaitingBackupHasTheNewStream(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.createIn(s.root, "monday")
	s.saveAll()
	endRestore, id := must(AwaitBackups(t.Context(), Options{Backups: []string{s.backup}})), ""
	check(s.backUpFrom(s.root, local.BackupOptions{OnNote: func(string) {
		id = s.createIn(s.root, "tuesday")
		check(s.removeFrom(s.root, "monday"))
		endRestore()
	}}))
	got := s.restore(Options{Backups: []string{s.backup}})
	if _, restored := got.times[id]; !restored || len(got.times) != 1 {
		t.Errorf("the restore gives %+v", got)
	}
}

func TestPruneWaitsForARestore(t *testing.T) {
	t.Parallel()
	for _, single := range []bool{false, true} {
		s := newScene(t)
		s.createIn(s.root, "fills")
		s.appendTo(filepath.Join(s.root, "fills"), 8)
		s.appendTo(filepath.Join(s.root, "fills"), 4)
		if single {
			must(stream.Backup(t.Context(), filepath.Join(s.root, "fills"), filepath.Join(s.backup, "fills")))
		} else {
			s.saveAll()
		}
		endRestore := must(AwaitBackups(t.Context(), Options{Backups: []string{s.backup}}))
		waiting, giveUp := context.WithCancel(t.Context())
		db := must(local.Open(s.backup, local.Options{OnNote: func(string) { giveUp() }}))
		fills, policy := must(db.Open(t.Context(), "fills", store.OpenOptions{})), retention.Policy{BeforeSeq: 8}
		before := filesIn(s.backup)
		_, err := fills.Retain(waiting, policy, false)
		if !errors.Is(err, context.Canceled) || !maps.Equal(filesIn(s.backup), before) {
			t.Errorf("single is %v: beside a restore, the prune gives %v", single, err)
		}
		endRestore()
		if dropped := must(fills.Retain(t.Context(), policy, false)); len(dropped) == 0 {
			t.Errorf("single is %v: after the restore, the prune drops nothing", single)
		}
		giveUp()
		check(db.Close())
	}
}

func TestRemovedStreamReturnsAsItWasLast(t *testing.T) {
	t.Parallel()
	for _, last := range []string{"a", "z"} {
		for _, reused := range []bool{false, true} {
			s := newScene(t)
			id, dir := s.createIn(s.root, "fills"), filepath.Join(s.root, "fills")
			times := s.appendTo(dir, 6)
			s.saveAll()
			times = append(times, s.appendTo(dir, 5)...)
			check(os.Rename(dir, filepath.Join(s.root, last)))
			if reused {
				s.createIn(s.root, "fills")
			}
			s.saveAll()
			check(s.removeFrom(s.root, last))
			s.saveAll()
			dest := t.TempDir()
			got := s.restore(Options{Backups: []string{s.backup}, Streams: []string{id}, Dest: dest})
			if !slices.Equal(got.times[id], times) || !backup.IsStream(filepath.Join(dest, last)) {
				t.Errorf("renamed to %s, reused is %v: the restore gives %+v", last, reused, got)
			}
		}
	}
}

func TestRestoreInGo(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	id := s.createIn(s.root, "fills")
	times := s.appendTo(filepath.Join(s.root, "fills"), 6)
	s.createSet("orders")
	s.createIn(s.root, "scratch")
	s.saveAll()
	check(s.removeFrom(s.root, "scratch"))
	s.saveAll()
	if err := local.Restore(t.Context(), s.backup, s.root); !errors.Is(err, stream.ErrExists) {
		t.Errorf("a restore over the store gives %v", err)
	}
	dest := filepath.Join(t.TempDir(), "data")
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := local.Restore(stopped, s.backup, dest); err == nil {
		t.Error("the interrupted restore succeeds")
	}
	check(local.Restore(t.Context(), s.backup, dest))
	got := timesIn([]string{filepath.Join(dest, "fills"), filepath.Join(dest, "orders")})
	if !slices.Equal(got[id], times) || len(got) != 3 || backup.IsStream(filepath.Join(dest, "scratch")) {
		t.Errorf("the restore has %v", got)
	}
	s.appendTo(filepath.Join(dest, "fills"), 1)

	segments := must(filepath.Glob(filepath.Join(s.backup, "fills", "*.seg")))
	check(os.Remove(segments[len(segments)-1]))
	dest = t.TempDir()
	if err := local.Restore(t.Context(), s.backup, dest); !errors.Is(err, stream.ErrCorrupt) ||
		backup.CheckRestored(dest) == nil {
		t.Errorf("without the last segment, the restore gives %v", err)
	}
}
