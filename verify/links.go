package verify

import (
	"path/filepath"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/segment"
)

// Somebody may have moved a file of the stream elsewhere and left a link to it. Writers don't
// follow one, but it may lead to the only copy of what it stands for. So a repair puts a file
// in its place wherever what it leads to is of this stream; a journal's records are sealed.

// linkedFiles plans to replace links to the small files.
func (r *planner) linkedFiles() error {
	for _, e := range r.entries {
		if !e.Link {
			continue
		}
		var b []byte
		var err error
		switch e.Name {
		case metafile.StreamFile:
			if r.streamErr == nil {
				b = r.streamBytes
			}
		case metafile.DropsFile:
			if r.dropsErr == nil && r.drops.ID == metafile.FormatID(r.id) {
				b, err = r.drops.Encode()
			}
		case metafile.ProducersFile:
			if _, derr := producer.Decode(r.producers, r.id); derr == nil {
				b = r.producers
			}
		}
		if err != nil {
			return err
		}
		if b != nil {
			r.made[e.Name] = true
			r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: b, link: true, Action: Action{
				Op: OpRebuild, File: e.Name, Detail: "from the link's target"}})
		}
	}
	return nil
}

// linkedSegments returns the records that links with a segment's name lead to.
func (r *planner) linkedSegments() (keepers []keeper) {
	for _, e := range r.entries {
		first, ok := segment.ParseName(e.Name)
		if !ok || !e.Link {
			continue
		}
		if k, err := r.image(filepath.Join(r.dir, e.Name), first); err == nil && k != nil {
			k.link = true
			keepers = append(keepers, *k)
		}
	}
	return keepers
}
