// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Overwrite gives a file new content. It stays the same file, so that its owner and
// links stay and who has it open sees the change. The content is stored in a spare file
// before, and left there if the file itself could not be written.
func Overwrite(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	spare, err := storeSpare(path, text)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if err := fill(f, text); err != nil {
		return fmt.Errorf("%w; what should be in it is in %s", err, spare)
	}
	return os.Remove(spare)
}

// storeSpare writes a file under a name that nothing has: beside path, or among the
// temporary files where the user may write to that file and not to its folder.
func storeSpare(path string, text []byte) (string, error) {
	pattern := filepath.Base(path) + ".new-*"
	f, err := os.CreateTemp(filepath.Dir(path), pattern)
	if err != nil {
		if f, err = os.CreateTemp("", pattern); err != nil {
			return "", err
		}
	}
	if err := fill(f, text); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// fill makes text the durable content of a file, and closes it.
func fill(f *os.File, text []byte) error {
	_, err := f.Write(text)
	if err == nil {
		err = errors.Join(f.Truncate(int64(len(text))), f.Sync())
	}
	return errors.Join(err, f.Close())
}
