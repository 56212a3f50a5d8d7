package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func newVerify(a *app) *cobra.Command {
	l := &verifyFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "verify DIR... [flags]",
		Short: "Check streams for corruption",
		Long: `Check the metadata, headers, footers, columns, padding, sequence numbers, gaps
and write-ahead logs of one or more streams. The command changes nothing, and
the writer can keep running. It prints one row per problem, and exits with 3 if
there are any, or with 1 if the system only failed to read some files.

If DIR is a directory of streams, all of them are checked, at any depth and
through links. Notes name what is left out, such as hidden directories. An empty
directory is an error, because it may have lost its stream or volume. A server's
URL stands for the streams that ls lists there. In a cluster, one node is
checked: give a single address to choose it.

Crash leftovers that the next writer recovers from, such as a torn write or a
gap from a power cut, are not problems.

If a stream has tamper evidence, its signed records are hashed again, including
those in its bucket. That proves nothing against someone who can replace the
whole directory, unless --against gives a checkpoint that was kept elsewhere.
Every stream and partition then needs a checkpoint, and every checkpoint a
stream. On a server, the server hashes the records.

--format json prints one object: {"ok":…,"problems":[…],"streams":[…]}.
It also has "notes" if something was left out.`,
		Example: `  ledgerctl verify data/fills
  ledgerctl verify data --format json | jq .ok
  ledgerctl verify data/fills --against monday.checkpoint --pubkey venue.pub`,
		Args: func(_ *cobra.Command, args []string) error {
			if err := someStreams(args); err != nil {
				return err
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(false),
	}, func(ctx context.Context, args []string) error { return a.verify(ctx, args, l) })
	l.addFormat(cmd)
	l.addTrust(cmd, "check against the checkpoints in this `file`; repeatable")
	cmd.Flags().BoolVar(&l.skipTiered, "skip-tiered", false, "do not hash signed records that are only in the bucket")
	return cmd
}

func (a *app) verify(ctx context.Context, dirs []string, l *verifyFlags) error {
	trust, err := l.load()
	if err != nil {
		return err
	}
	list, notes, err := a.verifyEach(ctx, dirs, trust)
	if err != nil {
		return err
	}
	result := error(nil)
	for _, v := range list {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v.err != nil && len(list) == 1:
			return v.err
		case v.hasProblems() && (v.tampered() || !onlyUnreadable(v.Report)):
			result = errDamage
		case (v.err != nil || v.evidenceErr != nil || !v.OK) && result == nil:
			result = errShown
		}
	}
	switch f := l.format.v.Choose(a.outTerminal); {
	case f == listing.JSON:
		err = a.verifyObject(list, notes, result == nil)
	case f != listing.Table || slices.ContainsFunc(list, verified.hasProblems):
		err = a.verifyListing(list, &l.listFlags)
	}
	if err != nil {
		return err
	}
	a.showNotes(notes)
	for _, v := range list {
		a.verifySummary(v)
	}
	return result
}

// verifyEach returns a report for each stream and partition that the arguments stand for, and notes on what it
// has left out.
func (a *app) verifyEach(ctx context.Context, dirs []string,
	trust evidence.VerifyOptions) (list []verified, notes []verify.Note, _ error) {
	container := verified{Report: &verify.Report{OK: true}} // the first directory of streams, or server
	for _, dir := range dirs {
		found := a.searchStreams(ctx, dir)
		notes = append(notes, found.notes...)
		for _, target := range found.targets {
			if target.location != dir {
				container.Dir = cmp.Or(container.Dir, dir)
			}
			if target.err != nil {
				list = append(list, newVerified(target.location, nil, target.err))
				continue
			}
			list = append(list, a.verifyAll(ctx, target.location)...)
		}
	}
	missing, err := a.verifyEvidence(ctx, list, dirs, trust)
	for _, c := range missing {
		const text = "there is a checkpoint of the stream or partition %x, which is missing or was replaced"
		if container.Dir == "" {
			list[0].addFinding(text, c.Stream).File = dirs[0]
			continue
		}
		container.addFinding(text, c.Stream) // the streams that remain may be intact
	}
	if !container.OK {
		list = append(list, container)
	}
	return list, notes, err
}

// A verified is one stream's report, or why there is none.
type verified struct {
	*verify.Report
	err error

	evidence    *evidence.Report // nil unless the stream's tamper evidence was checked
	evidenceErr error            // why that check is incomplete
}

func (v verified) hasProblems() bool { return v.err == nil && !v.OK }

// onlyUnreadable reports whether files that the system could not read explain all problems. Nothing is known to be
// corrupt then: the records that seem to be missing may be in those files.
func onlyUnreadable(r *verify.Report) bool {
	unread := false
	for _, p := range r.Problems {
		switch p.Kind {
		case verify.KindRead:
			unread = true
		case verify.KindLost, verify.KindGap:
		default:
			return false
		}
	}
	return unread
}

// verifyAll checks a stream or each partition. Local files are checked without opening the stream,
// whose metadata may be corrupt.
func (a *app) verifyAll(ctx context.Context, location string) (list []verified) {
	bar := a.progress("bytes", 1, true)
	defer bar.end()
	var dirs []string
	var err error
	if connect.IsRemote(location) {
		err = a.eachPart(ctx, location, func(part *store.Stream, location string) error {
			reports, err := part.Verify(ctx, bar.set)
			list = append(list, newVerified(location, append(reports, nil)[0], err))
			return nil
		})
	} else {
		dirs, err = tierDirs(partitionDir(location))
	}
	for _, dir := range dirs {
		r, err := tiering.Carrier().VerifyDir(ctx, dir, bar.set)
		list = append(list, newVerified(dir, r, err))
	}
	if err == nil && len(dirs) > 1 {
		// Each partition may be sound by itself. Their reports have any other error.
		if _, split := partition.Versions(location); errors.Is(split, stream.ErrSchemaMismatch) {
			err = split
		}
	}
	if err != nil {
		list = append(list, newVerified(location, nil, err))
	}
	return list
}

// newVerified names a report's files by the stream's location.
func newVerified(dir string, r *verify.Report, err error) verified {
	join := filepath.Join
	if connect.IsRemote(dir) {
		join = func(parts ...string) string { return strings.Join(parts, "/") }
	}
	if err != nil {
		return verified{Report: &verify.Report{Dir: dir}, err: err}
	}
	for i, p := range r.Problems {
		r.Problems[i].File = join(dir, p.File)
	}
	for i, n := range r.Notes {
		r.Notes[i].File = join(dir, n.File)
	}
	r.Dir = dir
	return verified{Report: r}
}

// A verifiedStream is one stream in the JSON object.
type verifiedStream struct {
	Dir      string        `json:"dir"`
	OK       bool          `json:"ok"`
	Error    string        `json:"error,omitempty"`
	Segments int           `json:"segments"`
	Journals int           `json:"journals"`
	Records  uint64        `json:"records"`
	Bytes    int64         `json:"bytes"`
	Notes    []verify.Note `json:"notes"`

	Evidence *evidence.Report `json:"evidence,omitempty"`
}

func (a *app) verifyObject(list []verified, notes []verify.Note, ok bool) error {
	object := struct {
		OK       bool             `json:"ok"`
		Problems []verify.Problem `json:"problems"`
		Streams  []verifiedStream `json:"streams"`
		Notes    []verify.Note    `json:"notes,omitempty"`
	}{OK: ok, Problems: []verify.Problem{}, Notes: notes}
	for _, v := range list {
		text := ""
		if err := cmp.Or(v.err, v.evidenceErr); err != nil {
			text = oneLine(err)
		}
		object.Problems = append(object.Problems, v.Problems...)
		object.Streams = append(object.Streams, verifiedStream{
			v.Dir, v.OK && v.evidenceErr == nil, text, v.Segments, v.Journals, v.Records, v.Bytes,
			append([]verify.Note{}, v.Notes...), v.evidence})
	}
	e := json.NewEncoder(a.shown())
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(object)
}

func (a *app) verifyListing(list []verified, l *listFlags) error {
	w := a.listing(l, []listing.Column{
		{Name: "file"},
		{Name: "kind"},
		{Name: "offset", Kind: listing.Number},
		{Name: "from_seq", Kind: listing.Exact},
		{Name: "to_seq", Kind: listing.Exact},
		{Name: "detail"},
	})
	var problems []verify.Problem
	for _, v := range list {
		problems = append(problems, v.Problems...)
	}
	var row listing.Row
	return writeRows(w, &row, problems, func(p verify.Problem) {
		row.Text(p.File)
		row.Text(p.Kind)
		row.Int(p.Offset)
		row.Uint(p.FromSeq)
		row.Uint(p.ToSeq)
		row.Text(p.Detail)
	})
}

// verifySummary tells a person how it went.
func (a *app) verifySummary(v verified) {
	a.stream = v.Dir // which the hints name
	if v.err != nil {
		a.complain(v.err, a.hint(v.err))
		return
	}
	a.showNotes(v.Notes)
	a.evidenceSummary(v)
	what := "ok"
	switch {
	case v.tampered():
		what = "tampered"
	case !v.OK && onlyUnreadable(v.Report):
		what = "unreadable"
	case !v.OK:
		what = "corrupt"
	case v.evidenceErr != nil:
		what = "not fully verified"
	}
	a.note("%s: %s: %s in %s and %s, %s", v.Dir, what, plural(v.Records, "record"),
		plural(uint64(v.Segments), "segment"), plural(uint64(v.Journals), "journal"), units.FormatSize(v.Bytes))
}

func (a *app) showNotes(notes []verify.Note) {
	for _, n := range notes {
		a.note("%s: note: %s", n.File, n.Detail)
	}
}
