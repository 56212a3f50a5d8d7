package cli

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// withEvidence calls f with the evidence of the stream in dir, which reads the stream's bucket too.
func (a *app) withEvidence(ctx context.Context, dir string, f func(*evidence.Log) error) error {
	remote := tier.NewRemote(ctx, dir, tier.Options{})
	err := readTierDir(dir, remote, func(r *stream.Reader) error {
		l, err := evidence.Open(r, a.evidenceOptions())
		if err != nil {
			return err
		}
		return f(l)
	})
	return errors.Join(err, remote.Close())
}

// signedDirs returns the stream or the partitions at a location that have tamper evidence. If there is none,
// it refuses a key. A partition whose settings cannot be read may have evidence.
func (a *app) signedDirs(location string) ([]string, error) {
	dirs, err := tierDirs(location)
	if err != nil {
		return nil, err
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool {
		info, err := stream.ReadInfo(dir)
		return err == nil && !info.Evidence
	})
	if a.signing.given && len(dirs) == 0 {
		return nil, usagef("--evidence-key does not apply: %s has no tamper evidence", location)
	}
	return dirs, nil
}

// checkSources keeps a migration from signing records that contradict their old evidence.
func (a *app) checkSources(ctx context.Context, sources []string, f *migrateFlags) error {
	if !a.signing.given || f.quick {
		return nil
	}
	for _, dir := range sources {
		err := a.withEvidence(ctx, dir, func(l *evidence.Log) error {
			_, err := l.Verify(ctx, evidence.VerifyOptions{SkipTiered: f.skipStranded})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// signMigration starts the evidence of each stream in dest, or says that there is none.
func (a *app) signMigration(ctx context.Context, sources []string, dest string, spread bool) error {
	if len(sources) == 0 {
		return nil
	}
	if !a.signing.given {
		a.note("ledgerctl: the tamper evidence is not copied, so %s has none; pass --evidence-key to the last run", dest)
		return nil
	}
	previous, sum := make([]evidence.Checkpoint, len(sources)), sha256.New()
	for i, dir := range sources {
		err := a.withEvidence(ctx, dir, func(l *evidence.Log) (err error) {
			previous[i], err = l.Latest(ctx)
			return err
		})
		if err != nil {
			return err
		}
		sum.Write([]byte(previous[i].String()))
	}
	dirs, err := tierDirs(dest)
	for i := 0; err == nil && i < len(dirs); i++ {
		start := evidence.Start{Reason: "migrated", Previous: previous[i%len(previous)]}
		if spread || len(dirs) != len(sources) { // its records come from all sources
			start.Reason = fmt.Sprintf("migrated from %s whose last checkpoints have the SHA-256 %x",
				plural(uint64(len(sources)), "stream"), sum.Sum(nil))
		}
		err = a.startEvidence(ctx, dirs[i], start)
	}
	if err != nil {
		return &hintedError{fmt.Errorf("the records are migrated, but not signed: %w", err),
			"run ledgerctl evidence init " + dest}
	}
	a.note("%s has new tamper evidence that cites the last checkpoint of the source", dest)
	return nil
}

func (a *app) startEvidence(ctx context.Context, dir string, start evidence.Start) error {
	o := stream.OpenOptions{Tier: tier.Attend(tier.Options{}), Maintenance: true}
	s, err := stream.Open(dir, o)
	if err != nil {
		return err
	}
	l, err := evidence.Open(s, a.evidenceOptions())
	if err == nil {
		_, err = evidencecall.Enable(ctx, l, start, s.Alter)
	}
	return errors.Join(err, s.Close())
}
