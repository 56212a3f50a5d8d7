// Package verify checks the files of a stream, locates any corruption, and repairs what can be repaired.
//
//	report, err := verify.Stream(ctx, "data/fills")
//	for _, problem := range report.Problems {
//		fmt.Println(problem.File, problem.Kind, problem.FromSeq, problem.ToSeq)
//	}
//
// The checks read the files without opening the stream, and change nothing, so they also work beside a live writer.
// They cover the checksums of sealed segments and write-ahead logs, and the continuity of sequence numbers. An
// unreadable file is reported as a problem, and the other files are still checked. docs/spec/format.md specifies every
// byte. All functions are safe for concurrent use.
//
// # The names that matter
//
//   - [Stream] checks a directory and returns a [Report]. [StreamProgress] also reports its progress.
//   - A [Problem] names a file and the affected records. A [Note] is a finding that is not a fault.
//   - [Inspect] returns a [FileMap], which explains one file range by range.
//   - [Repair] plans a repair, and carries it out if the [RepairOptions] say so. It deletes nothing.
//   - A [RepairReport] lists each [Action] of the plan.
package verify
