package cluster

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// auditAdoption signs the intent to replicate each stream below root that has evidence. The first leader signs
// the outcome. So a stream that this node cannot sign is refused while it is still an ordinary one.
func auditAdoption(fsys disk.FS, root string, o evidence.Options) error {
	names, _ := streamsIn(fsys, root) // adopt reports the errors
	var infos []stream.Info
	for _, name := range names {
		p, err := planAdoption(fsys, root, name)
		if err != nil {
			return fmt.Errorf("stream %s: %w", name, err)
		}
		infos = append(infos, p.infos...)
	}
	var refusals []error // all at once: after a restore, each needs a new generation
	for _, info := range infos {
		if !info.Evidence || info.Durability == stream.Replicated { // an earlier attempt has signed it
			continue
		}
		refusals = append(refusals, signAdoption(fsys, info, o))
	}
	if err := errors.Join(refusals...); err != nil {
		return fmt.Errorf("a stream with tamper evidence is adopted only by a node that can sign it: %w", err)
	}
	return nil
}

func signAdoption(fsys disk.FS, info stream.Info, o evidence.Options) error {
	r, err := openReader(fsys, info.Dir)
	if err != nil {
		return err
	}
	log, err := evidenceAPI.Open(r, o, evidence.Host{FS: fsys, Adopting: true})
	if err == nil {
		info.Durability, info.SyncEvery, info.Backlog = stream.Replicated, 0, stream.Backlog{}
		_, err = log.Begin(context.Background(),
			stream.Action{Kind: stream.ActionAlter, Reason: "adopted by a cluster", After: info})
	}
	return errors.Join(err, r.Close())
}
