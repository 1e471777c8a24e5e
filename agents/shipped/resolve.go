// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is the number of symbolic links that Linux follows in one path.
const maxLinks = 40

// errLookup means that the mount point is unknown, so the file system may or may not be mounted.
var errLookup = errors.New("cannot look up the mount point")

// resolveMountPoint returns an absolute path as the mount table would list it, with symbolic links
// resolved. The path need not exist. Every error wraps errLookup.
func resolveMountPoint(path string) (string, error) {
	list, err := readMounts()
	if err != nil {
		return "", fmt.Errorf("%w: %w", errLookup, err)
	}
	resolved, rest := "/", path
	for links := 0; rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(resolved, name)
		target, err := linkTarget(list, next)
		if err != nil {
			return "", fmt.Errorf("%w: %w", errLookup, err)
		}
		if target == "" {
			resolved = next
			continue
		}
		links++
		if links > maxLinks {
			return path, nil // Nothing can be mounted through a loop of links.
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = target + "/" + rest
	}
	return resolved, nil
}

// linkTarget returns the target of a symbolic link, or "" if the given path is not a link. If anything is mounted
// at or below the path, linkTarget treats the path as a directory without accessing it. The access is avoided
// because a failed file system could return an error or hang.
func linkTarget(list []mount, path string) (string, error) {
	if len(mountsUnder(list, path)) > 0 {
		return "", nil
	}
	target, err := os.Readlink(path)
	for _, notLink := range []error{syscall.EINVAL, syscall.ENOENT, syscall.ENOTDIR, syscall.ENAMETOOLONG} {
		if errors.Is(err, notLink) {
			return "", nil
		}
	}
	return target, err
}
