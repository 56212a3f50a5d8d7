package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
)

// SettingsFile, in Folder, has the Settings. They are not in stream.json, so that earlier releases open the stream.
const SettingsFile = "settings.json"

// Settings say what one copy of a stream indexes. The zero value is its ID fields.
type Settings struct {
	Off      bool     `json:"off,omitempty"`
	Integers []string `json:"integers,omitempty"` // further fields, by any name that they have had
}

// ReadSettings returns the zero value if there is no file, and with an error.
func (p Place) ReadSettings() (Settings, error) {
	path := filepath.Join(p.folder(), SettingsFile)
	b, err := streamdir.Read(p.FS, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return Settings{}, nil
	}
	if err != nil {
		return Settings{}, err
	}
	var s Settings
	if err := json.Unmarshal(b, &s); err != nil {
		return Settings{}, fmt.Errorf("%w: %s: %v", ErrUnusable, path, err)
	}
	return s, nil
}

// WriteSettings replaces the settings. It needs the Lock.
func (p Place) WriteSettings(s Settings) error {
	b, err := json.Marshal(s)
	if err != nil {
		return err
	}
	if err := disk.Replace(p.FS, filepath.Join(p.folder(), SettingsFile), disk.Content(b)); err != nil {
		return err
	}
	return p.FS.SyncDir(p.Dir) // the folder may be new
}

// Fields returns the fields to index in a stream with that history.
func (s Settings) Fields(h *schema.History) (fields Fields) {
	if s.Off {
		return 0
	}
	for _, m := range h.Newest().Stored.Members() {
		if m.Kind.IsID() {
			fields |= 1 << m.Index
		}
	}
	for _, name := range s.Integers {
		if slot, ok := h.Slot(name); ok {
			fields |= 1 << slot
		}
	}
	return fields
}

// Inherit gives a new stream the settings of the one in another directory, if that has any.
func (p Place) Inherit(dir string) error {
	s, _ := Place{FS: p.FS, Dir: dir}.ReadSettings() // verify reports corrupt ones
	if !s.Off && len(s.Integers) == 0 {
		return nil
	}
	if _, err := p.FS.Stat(filepath.Join(p.folder(), SettingsFile)); err == nil { // a node applies its log again
		return nil
	}
	if err := p.FS.Mkdir(p.folder()); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return p.WriteSettings(s)
}
