package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// kindTampered is the kind of the problems that contradict a checkpoint.
const kindTampered = "tampered"

// trustFlags are what an auditor brings: public keys and kept checkpoints.
type trustFlags struct {
	against, pubkeys []string
	skipTiered       bool
}

func (f *trustFlags) addTrust(cmd *cobra.Command, against string) {
	cmd.Flags().StringArrayVar(&f.pubkeys, "pubkey", nil, "`file` with trusted public keys; repeatable")
	cmd.Flags().StringArrayVar(&f.against, "against", nil, against)
}

// load reads the files, and checks the signatures of the checkpoints.
func (f *trustFlags) load() (o evidence.VerifyOptions, err error) {
	if o.SkipTiered = f.skipTiered; len(f.against) > 0 && len(f.pubkeys) == 0 {
		return o, usagef("--against needs --pubkey")
	}
	if o.Keys, err = readEvidenceFiles(f.pubkeys, evidence.ParsePublicKeys); err != nil {
		return o, err
	}
	o.Against, err = readEvidenceFiles(f.against, func(text []byte) ([]evidence.Checkpoint, error) {
		all, err := evidence.ParseCheckpoints(text)
		for i := 0; err == nil && i < len(all); i++ {
			_, err = all[i].Verify(o.Keys)
		}
		return all, err
	})
	return o, err
}

type verifyFlags struct {
	listFlags
	trustFlags
}

// addFinding adds a problem with the tamper evidence, and returns it for further details.
func (v *verified) addFinding(format string, args ...any) *verify.Problem {
	v.OK = false
	v.Problems = append(v.Problems,
		verify.Problem{File: v.Dir, Kind: kindTampered, Offset: -1, Detail: fmt.Sprintf(format, args...)})
	return &v.Problems[len(v.Problems)-1]
}

func (v *verified) addNote(text string) {
	v.Notes = append(v.Notes, verify.Note{File: v.Dir, Detail: text})
}

// tampered reports whether a checkpoint is contradicted although the files are intact.
func (v *verified) tampered() bool {
	return len(v.Problems) > 0 &&
		!slices.ContainsFunc(v.Problems, func(p verify.Problem) bool { return p.Kind != kindTampered })
}

// verifyEvidence checks the tamper evidence of the streams in list, which the locations in args expand to. It
// returns the checkpoints whose streams are missing.
func (a *app) verifyEvidence(ctx context.Context, list []verified, args []string,
	trust evidence.VerifyOptions) (missing []evidence.Checkpoint, _ error) {
	unmatched, complete := slices.Clone(trust.Against), true
	for i := range list {
		v := &list[i]
		id, ok := a.verifyPart(ctx, v, trust)
		if trust.SkipTiered && ok && v.evidence == nil && v.evidenceErr == nil {
			v.addNote("--skip-tiered has no effect: it applies to tamper evidence")
		}
		unmatched = slices.DeleteFunc(unmatched, func(c evidence.Checkpoint) bool { return c.Stream == id })
		complete = complete && (ok || errors.Is(v.err, stream.ErrNotFound))
	}
	if len(unmatched) < len(trust.Against) && !slices.ContainsFunc(args, isWhole) { // the others are their siblings'
		return nil, ctx.Err()
	}
	if complete { // otherwise they may belong to a stream that could not be read
		missing = unmatched
	}
	for i := range list {
		if v := &list[i]; v.evidence == nil && v.err == nil && v.evidenceErr == nil && isSigned(list, v.Dir) {
			v.addNote("this partition has no tamper evidence, unlike others; ledgerctl evidence init enables it")
		}
	}
	return missing, ctx.Err()
}

// setOf returns the set that a location is a partition of, or "".
func setOf(location string) string {
	if set, _, ok := partition.SplitName(location); ok && (connect.IsRemote(location) || isPartitions(set)) {
		return set
	}
	// The name must be a partition's: a partitions.json beside any other stream is not signed, and proves nothing.
	parent, name := filepath.Dir(filepath.Clean(location)), filepath.Base(location)
	index, err := strconv.Atoi(name)
	if err == nil && name == partition.Dir("", index) && !connect.IsRemote(location) && isPartitions(parent) {
		return parent
	}
	return ""
}

func isWhole(location string) bool { return setOf(location) == "" }

// isSigned reports whether a location is a partition of a set in which another has evidence.
func isSigned(list []verified, location string) bool {
	set := setOf(location)
	return set != "" &&
		slices.ContainsFunc(list, func(v verified) bool { return v.evidence != nil && setOf(v.Dir) == set })
}

// verifyPart checks one stream or partition, and returns its ID if that can be read.
func (a *app) verifyPart(ctx context.Context, v *verified, trust evidence.VerifyOptions) (id [16]byte, ok bool) {
	if v.err != nil {
		return id, false
	}
	required := len(trust.Keys) > 0
	if !connect.IsRemote(v.Dir) && !required {
		if info, err := stream.ReadInfo(v.Dir); err != nil || !info.Evidence { // verify has reported the error
			if _, absent := os.Lstat(evidencelog.Folder(v.Dir)); err == nil && absent == nil {
				v.addNote("there is an evidence log, but tamper evidence is not enabled")
			}
			return info.ID, err == nil
		}
	}
	err := a.withStream(ctx, v.Dir, func(part *store.Stream) error {
		id, ok = part.ID(), true
		o := trust
		o.Against = checkpointsOf(trust.Against, id)
		if connect.IsRemote(v.Dir) && !required && !hasEvidence(ctx, part) {
			return nil
		}
		r, err := audit.Of(part).Verify(ctx, o)
		if err != nil && len(r.Findings) == 0 {
			return err
		}
		v.evidence = &r
		for i, finding := range r.Findings {
			p := v.addFinding("%s", finding)
			p.FromSeq, p.ToSeq = r.Affected[i].From, r.Affected[i].To
		}
		if len(o.Against) == 0 && len(trust.Against) > 0 {
			return &hintedError{fmt.Errorf("--against has no checkpoint of %s", v.Dir),
				"if it is newer than the checkpoints, add a later file with another --against"}
		}
		return nil
	})
	switch {
	case errors.Is(err, evidence.ErrDisabled) && required:
		v.addFinding("there is no tamper evidence to check")
	case isTampering(err), errors.Is(err, stream.ErrCorrupt) && v.OK:
		v.addFinding("%s", oneLine(err))
	default:
		v.evidenceErr = err
	}
	return id, ok
}

// evidenceSummary says what the evidence of a stream covers.
func (a *app) evidenceSummary(v verified) {
	if v.evidenceErr != nil {
		a.complain(v.evidenceErr, a.hint(v.evidenceErr))
	}
	r := v.evidence
	if r == nil {
		return
	}
	for _, text := range r.Notes {
		a.note("%s: note: %s", v.Dir, text)
	}
	for _, x := range r.Removed {
		by := ""
		if x.Principal != "" {
			by = " by " + x.Principal
		}
		if x.Reason != "" {
			by += ": " + x.Reason
		}
		a.note("%s: records %s were removed: %s at %s%s", v.Dir, seqRange(x.From, x.To), x.Kind,
			x.At.UTC().Format(time.RFC3339), by)
	}
	for _, x := range r.Unchecked {
		a.note("%s: records %s are only in the bucket and were skipped", v.Dir, seqRange(x.From, x.To))
	}
	a.note("%s: evidence: %s verified, %d not covered by a checkpoint", v.Dir, plural(r.Verified, "record"), r.Unsigned)
}
