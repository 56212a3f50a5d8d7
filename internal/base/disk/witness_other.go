//go:build !linux || portable

package disk

import "errors"

// This system has no lock that belongs to a description and can be looked for, and no read past its cache.

type markQuery struct{} //nolint:unused // osFile has one on every system

func (*osFile) Mark() error           { return errors.ErrUnsupported }
func (*osFile) Marked() (bool, error) { return false, errors.ErrUnsupported }
func (*osFile) Confirm([]byte) error  { return errors.ErrUnsupported }
