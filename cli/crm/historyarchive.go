// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"archive/tar"
	"bufio"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// maxReport is the maximum size of an unpacked report, in bytes.
const maxReport = 4 << 30

// unpackReport extracts the regular files of a report into dir. It reads Quorate's reports, which are compressed with
// gzip, and those of Pacemaker and crmsh, which usually use bzip2 and contain symbolic links.
func unpackReport(archive, dir string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	var plain io.Reader
	if magic, _ := in.Peek(3); string(magic) == "BZh" { //nolint:errcheck // gzip reports a short file
		plain = bzip2.NewReader(in)
	} else if plain, err = gzip.NewReader(in); err != nil {
		return fmt.Errorf("cannot unpack the report %s: %w; unpack it yourself, and name the directory", archive, err)
	}
	if err := extractRegularFiles(io.LimitReader(plain, maxReport), dir); err != nil {
		return fmt.Errorf("cannot unpack the report %s: %w", archive, err)
	}
	return nil
}

// extractRegularFiles unpacks a tar stream, and keeps the modification times. It never writes outside dir.
func extractRegularFiles(stream io.Reader, dir string) error {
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
		if errors.Is(err, io.EOF) {
			_, err := io.Copy(io.Discard, stream) // the checksum is at the end of the stream
			return err
		}
		if err == nil && head.Typeflag == tar.TypeReg {
			err = extractFile(root, head, archive)
		}
		if err != nil {
			return err
		}
	}
}

func extractFile(root *os.Root, head *tar.Header, content io.Reader) error {
	if err := root.MkdirAll(filepath.Dir(head.Name), 0o700); err != nil {
		return err
	}
	f, err := root.OpenFile(head.Name, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close(), root.Chtimes(head.Name, head.ModTime, head.ModTime))
}

// packDirectory writes the contents of dir to a tar archive that is compressed with gzip.
func packDirectory(dir, archive string) error {
	f, err := os.OpenFile(archive, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	z := gzip.NewWriter(f)
	t := tar.NewWriter(z)
	return errors.Join(t.AddFS(os.DirFS(dir)), t.Close(), z.Close(), f.Close())
}
