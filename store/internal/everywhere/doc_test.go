// Package everywhere tests packages store and replay in directories, on servers and in clusters. The tests are not
// beside their code, because go mod tidy follows the tests of every package that a program imports: a program that
// uses only store/local would download the modules for S3 and Raft.
package everywhere
