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

	"github.com/quorate/quorate/cli/internal/untar"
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
	if err := untar.Extract(io.LimitReader(plain, maxReport), dir, untar.Lenient); err != nil {
		return fmt.Errorf("cannot unpack the report %s: %w", archive, err)
	}
	return nil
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
