// Package sockets keeps connections off the standard descriptors. It is apart from package descriptors, which the core
// links, because it needs package net.
package sockets

import (
	"net"
	"os"
	"syscall"

	"example.com/ledger/internal/base/descriptors"
)

// Open is descriptors.Open for a function that dials or accepts. A connection that wraps its socket is not moved.
func Open[C net.Conn](open func() (C, error)) (C, error) {
	descriptors.Reserve()
	c, err := open()
	socket, isPlain := any(c).(interface {
		syscall.Conn
		File() (*os.File, error)
	})
	if err != nil || !isPlain || !descriptors.IsStandard(socket) {
		return c, err
	}
	var none C
	defer descriptors.Reserve()
	defer c.Close()
	f, err := descriptors.Open(socket.File)
	if err != nil {
		return none, err
	}
	defer f.Close()
	moved, err := net.FileConn(f)
	if err != nil {
		return none, err
	}
	return moved.(C), nil
}
