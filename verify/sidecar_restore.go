package verify

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// readQuarantined reads this stream's intact sidecar files, such as the dictionary, from the quarantine directory.
func (d *dirState) readQuarantined(fsys disk.FS) {
	d.quarantined = map[string][]byte{}
	if !slices.ContainsFunc(d.entries, func(e disk.Entry) bool { return e.Dir && e.Name == metafile.Quarantine }) {
		return
	}
	entries, _ := fsys.ReadDir(filepath.Join(d.dir, metafile.Quarantine)) // on error, nothing is restored from there
	for _, e := range entries {
		// Never restore an older keys.json: the key files that it does not list would be deleted.
		if original := originalName(e.Name); e.Regular && metafile.Sidecar(original) && original != metafile.KeysFile {
			name := filepath.Join(metafile.Quarantine, e.Name)
			b, err := streamdir.Read(fsys, filepath.Join(d.dir, name), metafile.SidecarMax)
			if err == nil && d.intact(b) {
				d.quarantined[name] = b
			}
		}
	}
}

// originalName removes the directory, and the suffix that makes a name unique in quarantine.
func originalName(path string) string { return strings.TrimRight(filepath.Base(path), ".0123456789") }

func (d *dirState) intact(sidecar []byte) bool {
	return d.known && metafile.CheckSidecar("", sidecar, metafile.FormatID(d.id)) == nil
}

// auditQuarantined adds a note for each quarantined sidecar file that has entries which the stream lacks.
func (a *audit) auditQuarantined() {
	for _, path := range slices.Sorted(maps.Keys(a.quarantined)) {
		if a.recoverSidecar(path, a.quarantined[path]) {
			a.note(path, "intact, and has entries that the stream lacks; repair restores them")
		}
	}
}

// recoverSidecar merges an intact copy of a sidecar file into a.recovered, and notes any conflicts. It reports whether
// the copy added anything.
func (a *audit) recoverSidecar(path string, other []byte) (added bool) {
	name := originalName(path)
	if a.unread[name] != nil ||
		slices.ContainsFunc(a.entries, func(e disk.Entry) bool { return e.Name == name && !e.Regular }) {
		return false
	}
	current := a.recovered[name].data
	if current == nil && a.intact(a.sidecars[name]) {
		current = a.sidecars[name]
	}
	var merged []byte
	switch name {
	case metafile.DictionaryFile:
		var conflicts []string
		merged, conflicts, _ = metafile.MergeDictionaries(current, other) // a malformed copy adds nothing
		merged, _ = metafile.IndexDictionary(name, merged)
		for _, field := range conflicts {
			a.note(path, "intact, but codes of field %s now have other values; older records may be mislabeled", field)
		}
	case metafile.StateFile:
		merged = a.fittingState(current, other)
	default:
		merged = mergeImports(current, other)
	}
	if merged != nil {
		if a.recovered == nil {
			a.recovered = map[string]rewrite{}
		}
		a.recovered[name] = rewrite{at: -1, data: merged, Op: OpRebuild, File: name, Detail: "from " + path}
	}
	return merged != nil
}

// restoreSidecars plans to restore sidecars from quarantine and from the backup.
func (r *planner) restoreSidecars() error {
	if err := r.recoverFromBackup(metafile.DictionaryFile); err != nil {
		return err
	}
	if b, ok := r.dirState.sidecars[metafile.ImportsFile]; ok && !r.intact(b) { // its absence could be deliberate
		if err := r.recoverFromBackup(metafile.ImportsFile); err != nil {
			return err
		}
	}
	if !r.intact(r.dirState.sidecars[metafile.StateFile]) {
		if err := r.recoverFromBackup(metafile.StateFile); err != nil {
			return err
		}
	}
	r.salvageDictionary()
	if err := r.replaceLostDictionary(); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(r.recovered)) {
		r.made[name] = true
		r.do.metadata = append(r.do.metadata, r.recovered[name])
	}
	return nil
}

func (r *planner) recoverFromBackup(name string) error {
	if r.do.backup == nil {
		return nil
	}
	path := filepath.Join(r.do.backup.dir, name)
	b, err := streamdir.Read(r.do.fsys, path, metafile.SidecarMax)
	if err != nil && !notExist(err) {
		return err
	}
	if r.intact(b) {
		r.recoverSidecar(path, b)
	}
	return nil
}

// mergeImports merges two lists of imported files. The first may be nil. It returns nil if the second adds nothing.
func mergeImports(current, other []byte) []byte {
	if current == nil {
		return other
	}
	var to, from struct {
		Version int                          `json:"version"`
		Stream  string                       `json:"stream"`
		Imports []map[string]json.RawMessage `json:"imports"`
	}
	if metafile.DecodeSidecar("", current, &to) != nil || metafile.DecodeSidecar("", other, &from) != nil {
		return nil
	}
	listed := map[string]bool{}
	for _, file := range to.Imports {
		listed[string(file["sha256"])] = true
	}
	missing := slices.DeleteFunc(from.Imports, func(file map[string]json.RawMessage) bool {
		return listed[string(file["sha256"])]
	})
	if len(missing) == 0 {
		return nil
	}
	to.Imports = append(missing, to.Imports...)
	merged, _ := metafile.EncodeSidecar(to) // decoded JSON always encodes
	return merged
}
