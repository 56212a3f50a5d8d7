//go:build cgo

package live

import _ "github.com/mattn/go-sqlite3" // registers the driver

const sqliteDriver = "sqlite3"
