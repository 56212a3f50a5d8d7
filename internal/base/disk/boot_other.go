//go:build !linux || portable

package disk

func (osFS) bootID() (id [16]byte) { return id }
