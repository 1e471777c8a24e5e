// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/agents"
)

// Find returns the path of the named program in the first directory that contains it. Use
// [Absent] to distinguish a missing program from an I/O error.
func Find(dirs []string, name string) (string, error) {
	var failed error
	for _, d := range dirs {
		p := filepath.Join(d, name)
		st, err := os.Stat(p)
		switch {
		case err == nil && st.Mode().IsRegular():
			return p, nil
		case err != nil && !Absent(err):
			failed = errors.Join(failed, err)
		}
	}
	if failed != nil {
		return "", failed
	}
	return "", syscall.ENOENT
}

// Missing converts an error from [Find] to a result. The result is "not installed" if the
// agent certainly does not exist, and a generic error otherwise.
func Missing(name string, err error) agents.Result {
	if Absent(err) {
		return agents.Failed(agents.NotInstalled, agents.StatusNotInstalled, "%s: %s", name, errText(syscall.ENOENT))
	}
	return agents.Failed(agents.GenericError, agents.StatusError, "%s: %s", name, errText(err))
}

// Absent reports whether err, returned by a file lookup, means that the file does not
// exist.
func Absent(err error) bool {
	switch errno, _ := Errno(err); errno {
	case syscall.ENOENT, syscall.ENOTDIR, syscall.ENAMETOOLONG, syscall.ELOOP,
		syscall.EINVAL: // returned by Go for a NUL byte in the name
		return true
	}
	return false
}
