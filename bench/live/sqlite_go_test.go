//go:build !cgo

package live

import _ "modernc.org/sqlite" // registers the driver

const sqliteDriver = "sqlite"
