// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// WriteFile atomically replaces the file at path with data. It writes a temporary file in
// the same directory, syncs it, renames it to path and syncs the directory. The mode is
// perm, regardless of the umask. The owner and group of an existing file are preserved if
// the caller has permission.
//
// After an error, the file is normally unchanged. But if only the directory sync failed,
// the new content is visible and may not survive a power loss.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("atomicfile: create a temporary file for %s: %w", path, err)
	}
	tmp := f.Name()
	if err := writeAndClose(f, data, perm, path); err != nil {
		return errors.Join(fmt.Errorf("atomicfile: write %s: %w", path, err), os.Remove(tmp))
	}
	if err := os.Rename(tmp, path); err != nil {
		return errors.Join(fmt.Errorf("atomicfile: replace %s: %w", path, err), os.Remove(tmp))
	}
	return SyncDir(dir)
}

// writeAndClose writes and syncs f. It always closes f.
func writeAndClose(f *os.File, data []byte, perm fs.FileMode, old string) error {
	_, err := f.Write(data)
	if err == nil {
		err = f.Chmod(perm)
	}
	if err == nil {
		keepOwner(f, old)
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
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
