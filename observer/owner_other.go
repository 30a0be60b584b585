//go:build !unix

package observer

import "io/fs"

// isOwn reports whether a file is known to belong to the user of this process.
func isOwn(fs.FileInfo) bool { return false }
