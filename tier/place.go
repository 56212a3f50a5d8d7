package tier

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// bucketFile, in the folder metafile.Tier, names a bucket that was seen to have objects. It is a progress
// without an end.
const bucketFile = metafile.BucketFile

// spelling returns the form in which the URLs of two buckets are compared.
func spelling(location string) string {
	if plain, err := url.PathUnescape(location); err == nil {
		location = plain
	}
	return strings.TrimRight(strings.Replace(location, "file:///", "file://", 1), "/")
}

// placeOf returns the name under which the stream's directory remembers b. It has no URL if b is another
// bucket than that of the settings, or if nothing identifies it.
func placeOf(info stream.Info, b bucket.Bucket) progress {
	p, name := newProgress(info), b.String()
	switch {
	case !strings.HasPrefix(name, "file://") && !strings.HasPrefix(name, "s3://"): // a program's own type
	case p.URL == "":
		p.URL = name
	case spelling(p.URL) != spelling(name):
		p.URL = ""
	}
	return p
}

// uploadedHere describes the last root that was committed to this bucket, if there was one. For a replica only
// the cluster's log knows that.
func (t *Tier) uploadedHere() (progress, bool) {
	p, ok := readAnyProgress(t.dir, uploadedFile)
	if !ok || t.replicated() || !p.sameBucket(t.place) || p.Stream != t.id() {
		return progress{}, false
	}
	return p, true
}

// noteUploaded records that the bucket has a root.
func (t *Tier) noteUploaded(root *manifest) {
	t.noteBucket()
	if t.place.URL == "" || t.replicated() {
		return
	}
	old, ok := t.uploadedHere()
	if ok && uint64(old.End) == root.End && (root.Start == nil || old.Start != nil && *old.Start == *root.Start) {
		return
	}
	p := t.place
	p.Start = root.Start
	p.write(t.dir, uploadedFile, stream.Seq(root.End), time.Time{})
}

// noteBucket records that the bucket is not empty.
func (t *Tier) noteBucket() {
	if p, _ := readAnyProgress(t.dir, bucketFile); t.place.URL != "" && !p.sameBucket(t.place) {
		t.place.write(t.dir, bucketFile, 0, time.Time{})
	}
}

// noteRestored records in a restored stream that the bucket of its settings is not empty.
func noteRestored(fsys disk.FS, dir string) {
	if info, err := stream.ReadInfoOn(fsys, dir); err == nil && info.Tier != "" {
		newProgress(info).writeOn(fsys, dir, bucketFile)
	}
}

// Remember records that the bucket of the stream's settings has passed bucket.Probe, so that it is never empty
// again. With afresh it forgets the uploads to it. It is for Ledger's own packages, and not part of the
// supported API.
func Remember(dir string, afresh bool) error {
	t, _, err := OpenStream(dir, Options{})
	if err != nil {
		return err
	}
	t.noteBucket()
	t.markFirstLocation()
	if _, uploaded := t.uploadedHere(); !afresh || !uploaded {
		return nil
	}
	folder := filepath.Join(dir, metafile.Tier)
	if err := t.fsys.Remove(filepath.Join(folder, uploadedFile)); err != nil {
		return err
	}
	return t.fsys.SyncDir(folder)
}

// remembers reports whether the stream in dir has seen objects in the bucket of p.
func (p progress) remembers(dir string) bool {
	for _, name := range []string{uploadedFile, bucketFile} {
		if known, ok := readAnyProgress(dir, name); ok && known.sameBucket(p) {
			return true
		}
	}
	return false
}

// earlierUser says who has stored objects in the bucket before. It is "" if nobody is known to have.
func (t *Tier) earlierUser() string {
	switch {
	case t.usedByCluster.Load():
		return "this cluster"
	case t.place.remembers(t.dir), t.uploadedSomewhere():
		return "this stream"
	}
	dir, err := filepath.Abs(t.dir)
	if err != nil {
		return ""
	}
	parent := filepath.Dir(dir)
	if isSet(parent) {
		parent = filepath.Dir(parent)
	}
	return t.place.userIn(parent, true)
}

// uploadedSomewhere reports whether the stream has uploaded, and nothing says that it was to another bucket than
// this one, which its settings name. That is the state of a copy without those files.
func (t *Tier) uploadedSomewhere() bool {
	if _, ok := readAnyProgress(t.dir, uploadedFile); ok || !t.place.sameBucket(newProgress(t.info)) {
		return false
	}
	local, err := t.readStored()
	return err == nil && (local.end > 0 || len(local.tiered()) > 0)
}

// userIn returns a stream in folder that has the bucket of p and remembers it, or "". With sets it also
// looks at partitions.
func (p progress) userIn(folder string, sets bool) string {
	entries, _ := os.ReadDir(folder) // streams that cannot be read tell nothing
	for _, e := range entries {
		dir := filepath.Join(folder, e.Name())
		if sets && isSet(dir) {
			if user := p.userIn(dir, false); user != "" {
				return user
			}
		}
		if !p.remembers(dir) {
			continue
		}
		if m, err := readStreamFile(dir); err == nil && p.sameBucket(newProgress(stream.Info{Tier: string(m.Tier)})) {
			return dir
		}
	}
	return ""
}

func isSet(dir string) bool {
	_, err := disk.OS().Stat(filepath.Join(dir, metafile.PartitionsFile))
	return err == nil
}
