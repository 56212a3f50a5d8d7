// Package schemachange holds the engine's tests of schema changes. They also read through package query. Among the
// tests of package stream, that import would make Go compile query a second time.
package schemachange
