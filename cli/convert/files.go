// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package convert

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/cli/convert/plan"
	"github.com/quorate/quorate/internal/atomicfile"
)

const randomKeySize = 256

type file struct {
	path string
	data []byte
	mode fs.FileMode
}

// keyFile returns the key file to install. It prefers the plan's key. If the plan has no
// key, it uses the existing key at path, which may have been copied from another node. If
// that file does not exist either, it generates a random key.
func keyFile(p *plan.Plan, path string) (file, error) {
	f := file{path, p.Key, 0o400}
	var err error
	if f.data == nil {
		f.data, err = os.ReadFile(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		f.data = make([]byte, randomKeySize)
		_, err = rand.Read(f.data)
	}
	return f, err
}

// replace writes the files in order and then calls commit. If anything fails, it restores the old
// content of the files.
func replace(files []file, commit func() error) error {
	if len(files) == 0 {
		return commit()
	}
	f := files[0]
	old, err := os.ReadFile(f.path)
	absent := errors.Is(err, fs.ErrNotExist)
	if absent {
		err = os.MkdirAll(filepath.Dir(f.path), 0o755)
	}
	if err == nil {
		err = atomicfile.WriteFile(f.path, f.data, f.mode)
	}
	if err != nil {
		return fmt.Errorf("replace %s: %w", f.path, err)
	}
	switch err := replace(files[1:], commit); {
	case err == nil:
		return nil
	case absent:
		return errors.Join(err, os.Remove(f.path))
	default:
		return errors.Join(err, atomicfile.WriteFile(f.path, old, f.mode))
	}
}
