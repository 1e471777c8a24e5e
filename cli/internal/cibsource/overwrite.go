// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Overwrite replaces the content of a file in place. The file therefore keeps its owner and links,
// and processes that have it open see the change. The new content is first saved to a backup file.
// If the write fails, the backup file is kept.
func Overwrite(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	spare, err := writeBackup(path, text)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if err := writeAndClose(f, text); err != nil {
		return fmt.Errorf("%w; the content that could not be written is saved in %s", err, spare)
	}
	return os.Remove(spare)
}

// writeBackup writes text to a new file with a unique name, next to path. If the user may not write
// to that directory, it uses the temporary directory.
func writeBackup(path string, text []byte) (string, error) {
	pattern := filepath.Base(path) + ".new-*"
	f, err := os.CreateTemp(filepath.Dir(path), pattern)
	if err != nil {
		if f, err = os.CreateTemp("", pattern); err != nil {
			return "", err
		}
	}
	if err := writeAndClose(f, text); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// writeAndClose replaces the content of a file with text, then syncs and closes it.
func writeAndClose(f *os.File, text []byte) error {
	_, err := f.Write(text)
	if err == nil {
		err = errors.Join(f.Truncate(int64(len(text))), f.Sync())
	}
	return errors.Join(err, f.Close())
}
