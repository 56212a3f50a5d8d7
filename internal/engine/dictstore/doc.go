// Package dictstore reads, saves and changes the table of a dictionary. Package dictionary builds the programs' API on
// it, and the writers of sets and clusters use it to keep several copies equal.
//
//   - A table only grows, so of several copies the largest is the current one.
//   - A file is saved before stream.json lists its fields as in use, so a listed field without a file means a loss.
//   - Whoever saves a file holds the writer's lock of its stream.
//   - Replicate gives the same codes in every release, because all nodes of a cluster must agree.
//
// A field is always called by its original name here.
package dictstore
