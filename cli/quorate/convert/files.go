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

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/limitedfile"
)

const randomKeySize = 256

type file struct {
	path string
	data []byte
	mode fs.FileMode
}

// keyFile returns the cluster key file to install. If the conversion plan has a key, that key is used. Otherwise
// keyFile keeps the existing key at path, which the user might have copied from another node. If that file does
// not exist either, keyFile generates a random key.
func keyFile(p *plan.Plan, path string) (file, error) {
	f := file{path, p.Key, 0o400}
	var err error
	if f.data == nil {
		f.data, err = limitedfile.Read(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		f.data = make([]byte, randomKeySize)
		_, err = rand.Read(f.data)
	}
	return f, err
}

// replaceFiles writes the files in order and then calls the commit callback. If anything fails, it
// restores the old content of the files.
func replaceFiles(files []file, commit func() error) error {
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
	switch err := replaceFiles(files[1:], commit); {
	case err == nil:
		return nil
	case absent:
		return errors.Join(err, os.Remove(f.path))
	default:
		return errors.Join(err, atomicfile.WriteFile(f.path, old, f.mode))
	}
}
