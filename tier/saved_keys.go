package tier

import (
	"bytes"

	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
)

// keyedDrops is drops.json, and the bucket's copy of it, which also has the saved keys.
type keyedDrops struct{ local, uploaded []byte }

// readDrops reads the bucket's copy of drops.json. Keys are saved before their drop, so they are read only after one.
func (f *smallFiles) readDrops(t *Tier) error {
	if err := f.read(t, metafile.DropsFile); err != nil {
		return err
	}
	local := f.content[metafile.DropsFile]
	if last := t.drops.Load(); last != nil && bytes.Equal(last.local, local) {
		f.content[metafile.DropsFile] = last.uploaded
		return nil
	}
	drops, err := metafile.DecodeDrops(metafile.DropsFile, local)
	if err != nil {
		return nil // there is none, or the stream reports it
	}
	keys, err := savedkeys.Read(t.fsys, t.dir, t.info.ID)
	if err != nil || keys.IsZero() {
		return err
	}
	if drops.Keys, err = keys.Encode(); err != nil {
		return err
	}
	uploaded, err := drops.Encode()
	if err != nil {
		return err
	}
	f.content[metafile.DropsFile] = uploaded
	t.drops.Store(&keyedDrops{local, uploaded})
	return nil
}

// savedKeys restores the keys that the bucket's drops.json has.
func (r *restore) savedKeys(drops metafile.Drops) error {
	if drops.Keys == nil {
		return nil
	}
	keys, err := savedkeys.Decode(drops.Keys, r.stream.ID)
	if err != nil {
		return err
	}
	keys.Cut(r.end)
	return keys.Write(r.fsys, r.dest)
}
