package cli

import "github.com/spf13/cobra"

// addServeEvidence adds the flags with which a server or node signs.
func (a *app) addServeEvidence(cmd *cobra.Command, f *serveFlags) {
	f.signing, f.signEvery = a.addSigning(cmd), durationFlag()
	f.signing.deferred = true // until the configuration file was read
	cmd.Flags().Var(f.signEvery, "evidence-interval", "time between checkpoints of a stream with new records (1m)")
}

// loadEvidence reads the keys and opens the anchors.
func (f *serveFlags) loadEvidence() error {
	f.signing.options.Interval = f.signEvery.v
	err := f.signing.load(false)
	switch keys := len(f.signing.options.Keys); {
	case err != nil:
		return err
	case f.readOnly && keys > 0:
		return usagef("--read-only signs nothing, so it cannot be combined with --evidence-key")
	case f.signEvery.set() && keys == 0:
		return usagef("--evidence-interval needs --evidence-key")
	case f.signEvery.set() && f.signEvery.v == 0:
		return usagef("--evidence-interval must not be 0")
	}
	return nil
}
