package tables

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// NamesFolder holds the name files, below the ID of the stream or set.
const NamesFolder = "names"

// A NameFile maps the codes of one field to their names. It has one row for each code that has a name.
type NameFile struct {
	Field   schema.Field // the first column: the code, with the type that it has in the records' files
	Column  string       // the second column: the name
	Key     string       // below the ID of the stream or set
	Content []byte       // Parquet; nil if the bucket has no such file
}

// NameFiles returns the name files that the bucket has, in the order of their fields.
func (a *Archive) NameFiles(ctx context.Context) (files []NameFile, err error) {
	v, err := VersionOf(ctx, tiersOf(a.opened())...)
	if err != nil {
		return nil, err
	}
	o, s := a.Objects(NamesFolder), v.Schema
	keys, err := o.List(ctx, NamesFolder+"/")
	if err != nil {
		return nil, err
	}
	for _, field := range s.Fields() {
		if f := nameFileOf(s, field); slices.Contains(keys, f.Key) {
			if f.Content, err = getWhole(ctx, o, f.Key); err != nil {
				return nil, err
			}
			files = append(files, f)
		}
	}
	return files, nil
}

func nameFileOf(s *schema.Schema, field schema.Field) NameFile {
	f := NameFile{Field: field, Column: field.Name + "_name", Key: NamesFolder + "/" + field.Name + ".parquet"}
	for _, taken := s.Member(f.Column); taken; _, taken = s.Member(f.Column) {
		f.Column += "_"
	}
	if strings.HasPrefix(field.Name, "_") { // Spark ignores files whose names start with an underscore
		f.Key = NamesFolder + "/field-" + field.Name + ".parquet"
	}
	return f
}

// getWhole returns nil if the key has no object.
func getWhole(ctx context.Context, o *tier.Objects, key string) ([]byte, error) {
	b, err := o.Get(ctx, key, 0, metafile.SidecarMax)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil, nil
	}
	return b, err
}

// namePasses bounds how often one run replaces a name file.
const namePasses = 4

// publishNames updates the name files from the dictionaries, and returns their URLs. It checks again after
// a write, which may have replaced the newer file of a concurrent run. readable are the members whose buckets
// could be read.
func (a *Archive) publishNames(ctx context.Context, readable []member, v Version) (urls []string, err error) {
	wrote := true
	for pass := 0; pass < namePasses && wrote && err == nil; pass++ {
		urls, wrote, err = a.publishFields(ctx, readable, v)
	}
	return urls, err
}

func (a *Archive) publishFields(ctx context.Context, readable []member,
	v Version) (urls []string, wrote bool, err error) {
	known, err := a.knownNames(ctx, readable)
	if err != nil {
		return nil, false, fmt.Errorf("names for the tables: %w", err)
	}
	o, s := a.Objects(NamesFolder), v.Schema
	for _, field := range s.Fields() {
		names := known[v.history.Original(field.Name)]
		if len(names) == 0 || field.Scale > 0 || field.IsTime() {
			continue
		}
		f := nameFileOf(s, field)
		replaced, err := a.publish(ctx, o, f, names)
		if err != nil {
			return urls, wrote, fmt.Errorf("%s: %w", o.URL(f.Key), err)
		}
		urls, wrote = append(urls, o.URL(f.Key)), wrote || replaced
	}
	return urls, wrote, nil
}

// publish replaces a name file if it lacks any of the names. It keeps the names that only the file has,
// so a dictionary that was lost or is older removes none. A corrupt file is replaced.
func (a *Archive) publish(ctx context.Context, o *tier.Objects, f NameFile,
	known map[uint64]string) (replaced bool, err error) {
	if f.Content, err = getWhole(ctx, o, f.Key); err != nil {
		return false, err
	}
	published, merged := f.decode(), make(map[uint64]string)
	maps.Copy(merged, published)
	if maps.Copy(merged, known); maps.Equal(merged, published) {
		return false, nil
	}
	content, err := f.encode(merged)
	if err == nil {
		err = a.CheckOwner(ctx)
	}
	if err != nil {
		return false, err
	}
	return true, o.Replace(ctx, f.Key, content)
}

// knownNames returns the local names, and those that only the bucket's dictionaries have: a follower may
// not have applied them yet.
func (a *Archive) knownNames(ctx context.Context, readable []member) (map[string]map[uint64]string, error) {
	all, err := a.localNames()
	if err != nil {
		return nil, err
	}
	for _, m := range readable {
		content, err := m.tier.DictionaryFile(ctx)
		if err != nil {
			return nil, err
		}
		d, err := dictionary.Decode("the bucket's "+dictionary.File, content, m.info.ID)
		if err != nil {
			return nil, err
		}
		for field, count := range d.Lens() {
			if all[field] == nil {
				all[field] = make(map[uint64]string, count)
			}
			for code := uint64(1); code <= uint64(count); code++ {
				if name, ok := d.Text(field, code); ok && all[field][code] == "" {
					all[field][code] = name
				}
			}
		}
	}
	return all, nil
}

// localNames returns the names by field and code. The copies of a set's dictionary may differ in length.
func (a *Archive) localNames() (map[string]map[uint64]string, error) {
	all := make(map[string]map[uint64]string)
	for _, m := range a.opened() {
		d, err := dictionary.Load(m.info.Dir, m.info.ID)
		if err != nil {
			return nil, err
		}
		for field, count := range d.Lens() {
			if all[field] == nil {
				all[field] = make(map[uint64]string, count)
			}
			for code := uint64(1); code <= uint64(count); code++ {
				name, ok := d.Text(field, code)
				if other, seen := all[field][code]; ok && seen && other != name {
					return nil, fmt.Errorf("%w: code %d of %s is %q in %s, but %q in another partition",
						stream.ErrCorrupt, code, field, name, m.info.Dir, other)
				}
				if ok {
					all[field][code] = name
				}
			}
		}
	}
	return all, nil
}
