// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/google/renameio/v2"
)

// WriteFile atomically replaces the file at path with data, and syncs the file and its directory. The mode is perm,
// regardless of the umask. The owner and group of an existing file are preserved if the caller has permission.
//
// After an error, the file is normally unchanged. But if only the directory sync failed,
// the new content is visible and may not survive a power loss.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	return write(path, data, perm, func(f *renameio.PendingFile) error {
		var old syscall.Stat_t
		if syscall.Stat(path, &old) == nil {
			_ = f.Chown(int(old.Uid), int(old.Gid)) // without permission, the file belongs to the caller
		}
		return commit(f)
	})
}

// WritePrivate is like [WriteFile], but only the caller can read the file, whoever owned the previous one.
func WritePrivate(path string, data []byte) error { return write(path, data, 0o600, commit) }

// WriteUnsynced is like [WritePrivate], but does not sync. It is for state that a reboot makes obsolete: after a power
// loss, the file may be old or empty.
func WriteUnsynced(path string, data []byte) error {
	return write(path, data, 0o600, func(f *renameio.PendingFile) error {
		if err := f.Close(); err != nil {
			return err
		}
		return os.Rename(f.Name(), path) // renameio would sync first
	})
}

// write writes data to a temporary file beside path, and calls finish to rename it. The temporary file's name is a dot,
// the base name of path and a number.
func write(path string, data []byte, perm fs.FileMode, finish func(*renameio.PendingFile) error) error {
	f, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), renameio.WithStaticPermissions(perm))
	if err != nil {
		return fmt.Errorf("atomicfile: create a temporary file for %s: %w", path, err)
	}
	if _, err = f.Write(data); err == nil {
		err = finish(f)
	}
	if err != nil {
		_ = f.Cleanup() // the first error is the one that matters
		return fmt.Errorf("atomicfile: write %s: %w", path, err)
	}
	return nil
}

func commit(f *renameio.PendingFile) error {
	if err := f.CloseAtomicallyReplace(); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(f.Name()))
}

// SyncDir syncs a directory, which makes the creation, renaming and removal of its files
// durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("atomicfile: open directory: %w", err)
	}
	if err := errors.Join(d.Sync(), d.Close()); err != nil {
		return fmt.Errorf("atomicfile: sync directory %s: %w", dir, err)
	}
	return nil
}
