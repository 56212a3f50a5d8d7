package cli

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func newLs(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "ls [ROOT] [flags]",
		Short: "List the streams below a directory",
		Long: `List the streams below ROOT (default: the current directory), at any depth. If a
stream cannot be opened, the column error shows why and the exit code is not 0.
bytes is the size of the local records, and directory_bytes that of all files.
Use stat for the details of one stream.

ROOT may be a server: ledger://HOST:PORT, ledger+unix:///PATH or
https://HOST:PORT. Only streams that your credential can read are listed.`,
		Example: `  ledgerctl ls data
  ledgerctl ls ledger://127.0.0.1:7481
  ledgerctl ls data --format csv | cut -d, -f1,2`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usagef("unexpected argument %q: give one directory", args[1])
			}
			return nil
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		root := "."
		if len(args) > 0 {
			root = args[0]
		}
		return a.ls(ctx, root, l)
	})
	l.addFormat(cmd)
	l.addRaw(cmd, rawTimes)
	return cmd
}

func (a *app) ls(ctx context.Context, root string, l *listFlags) error {
	row := status.Row{Raw: l.rawValues}
	columns := []listing.Column{
		{Name: "stream"},
		{Name: "records", Kind: listing.Number},
		{Name: "segments", Kind: listing.Number},
		{Name: "bytes", Kind: listing.Number},
		{Name: "next_seq", Kind: listing.Exact},
		{Name: "min_ts", Kind: row.TimeKind()},
		{Name: "max_ts", Kind: row.TimeKind()},
		{Name: "durability"},
		{Name: "error"},
		{Name: "directory_bytes", Kind: listing.Number},
	}
	w := a.listing(l, columns)
	var errs []error
	add := func(part *store.Stream, location string) error {
		d, err := describe(ctx, part)
		if err != nil {
			return err
		}
		if errors.Is(d.Stats.FilesErr, stream.ErrFault) { // the figures would lack those records
			return d.Stats.FilesErr
		}
		row.Reset()
		row.Text(location)
		row.Uint(d.Stats.Records)
		row.Int(int64(d.Stats.Segments))
		row.Int(d.Stats.Bytes)
		row.Uint(uint64(d.Stats.NextSeq))
		row.Times(d.Stats.MinTime, d.Stats.MaxTime, part.Schema().Unit(), d.Stats.Records)
		row.Text(d.Config.Durability.String())
		row.Text(d.TierError)
		addSize(&row, d.DirectoryBytes)
		return w.Write(&row.Row)
	}
	err := a.eachStream(ctx, root, func(location string) error {
		err := a.eachPart(ctx, location, add)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		errs = append(errs, err)
		row.Reset()
		row.Text(location)
		for range len(columns) - 3 {
			row.Empty()
		}
		row.Text(oneLine(err))
		row.Empty()
		return w.Write(&row.Row)
	})
	if err == nil {
		err = w.Close()
	}
	if err != nil || len(errs) == 0 {
		return err
	}
	return &hintedError{errors.Join(errs...), "ledgerctl verify shows the details"}
}

// eachStream calls f for each stream of a server, or at any depth below a directory.
func (a *app) eachStream(ctx context.Context, root string, f func(location string) error) error {
	if !connect.IsRemote(root) {
		return walkStreams(root, f)
	}
	root = strings.TrimSuffix(root, "/")
	db, err := a.connect(ctx, root)
	if err != nil {
		return err
	}
	names, err := db.List(ctx)
	for _, name := range names {
		err = cmp.Or(err, f(root+"/"+name))
	}
	return err
}

// walkStreams calls f for root and each directory below it that is a stream, by
// name. It does not look inside streams, and follows no link but root.
func walkStreams(root string, f func(dir string) error) error {
	if real, err := filepath.EvalSymlinks(root); err == nil && real != root {
		return walkStreams(real, func(dir string) error {
			rel, err := filepath.Rel(real, dir)
			if err != nil {
				return err
			}
			return f(filepath.Join(root, rel))
		})
	}
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		ok := false
		if err == nil && d.IsDir() {
			ok, err = isStream(path)
		}
		switch {
		case errors.Is(err, fs.ErrPermission) && path != root && metafile.CheckName(d.Name()) != nil:
			return fs.SkipDir // the system's, such as lost+found
		case !ok:
			return err
		}
		if err := f(path); err != nil {
			return err
		}
		return fs.SkipDir
	})
}

// isStream reports whether dir holds a stream's metadata.
func isStream(dir string) (bool, error) {
	_, err := disk.OS().Stat(filepath.Join(dir, metafile.StreamFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
