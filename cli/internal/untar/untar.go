// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package untar

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// A Mode selects how [Extract] treats the entries that Quorate's own reports never contain.
type Mode int

const (
	// Strict fails on a link or special file, and on a file that already exists.
	Strict Mode = iota
	// Lenient skips links and special files, and overwrites existing files. The reports of Pacemaker and crmsh need it.
	Lenient
)

// Extract unpacks a tar stream into dir, which it creates if necessary. The files keep their modification times.
func Extract(stream io.Reader, dir string, mode Mode) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for archive := tar.NewReader(stream); ; {
		head, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			// Read the rest of the stream, because a checksum or the sender's error arrives only at its end.
			_, err := io.Copy(io.Discard, stream)
			return err
		case err != nil:
			return err
		case head.Typeflag == tar.TypeReg:
			if err := writeFile(root, head, archive, mode); err != nil {
				return err
			}
		case head.Typeflag != tar.TypeDir && mode == Strict:
			return fmt.Errorf("%q is not a regular file", head.Name)
		}
	}
}

func writeFile(root *os.Root, head *tar.Header, content io.Reader, mode Mode) error {
	if err := root.MkdirAll(filepath.Dir(head.Name), 0o700); err != nil {
		return err
	}
	ifExists := os.O_EXCL
	if mode == Lenient {
		ifExists = os.O_TRUNC
	}
	f, err := root.OpenFile(head.Name, os.O_CREATE|os.O_WRONLY|ifExists, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close(), root.Chtimes(head.Name, head.ModTime, head.ModTime))
}
