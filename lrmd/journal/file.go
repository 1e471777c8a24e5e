// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"errors"
	"os"

	"github.com/quorate/quorate/internal/atomicfile"
)

// A File stores a journal. Simulations provide their own implementation.
type File interface {
	// Append adds data to the file. If it fails, part of the data may have been written.
	Append(data []byte) error
	// Replace replaces the content atomically, which needs disk space for both versions.
	Replace(data []byte) error
	// Clear empties the file. It works even if the file system is full.
	Clear() error
	Close() error
}

type diskFile struct {
	path string
	f    *os.File
}

func (d *diskFile) Append(data []byte) error {
	_, err := d.f.Write(data)
	return err
}

func (d *diskFile) Replace(data []byte) error {
	if err := atomicfile.WriteFile(d.path, data, 0o600); err != nil {
		return err
	}
	f, err := os.OpenFile(d.path, os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_ = d.f.Close()
	d.f = f
	return nil
}

func (d *diskFile) Clear() error {
	// Truncate the file through both the descriptor and the path, because after a failed
	// Replace the descriptor may refer to the old file.
	err := d.f.Truncate(0)
	if byName := os.Truncate(d.path, 0); byName != nil && !errors.Is(byName, os.ErrNotExist) {
		err = errors.Join(err, os.Remove(d.path))
	}
	return err
}

func (d *diskFile) Close() error { return d.f.Close() }
