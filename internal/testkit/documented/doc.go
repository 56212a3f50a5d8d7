// Package documented tests that the names, commands and flags which the manual of the last release shows still exist.
//
// The file names.txt lists them. A name may go once the changelog's table of removals has it, with its upgrade step.
// The test only reads sources, so it needs no compiler of another language.
package documented
