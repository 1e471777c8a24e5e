// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"archive/tar"
	"bufio"
	"cmp"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/quorate/quorate/cli/internal/untar"
)

// maxReport is the maximum size of an unpacked report, in bytes.
const maxReport = 4 << 30

// unpackReport extracts the regular files of a report into dir. It reads Quorate's reports, which are compressed with
// gzip, and those of Pacemaker and crmsh, which usually use bzip2 and contain symbolic links.
func unpackReport(ctx context.Context, archive, dir string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })() // makes the next read fail
	in := bufio.NewReader(f)
	var plain io.Reader
	if magic, _ := in.Peek(3); string(magic) == "BZh" { //nolint:errcheck // gzip reports a short file
		plain = bzip2.NewReader(in)
	} else if plain, err = gzip.NewReader(in); err != nil {
		return fmt.Errorf("cannot unpack the report %s: %w; unpack it yourself, and name the directory", archive, err)
	}
	if err := untar.Extract(io.LimitReader(plain, maxReport), dir, untar.Lenient); err != nil {
		return fmt.Errorf("cannot unpack the report %s: %w", archive, cmp.Or(ctx.Err(), err))
	}
	return nil
}

// A cancelableFS is a file system that opens no more files once its context has ended.
type cancelableFS struct {
	ctx   context.Context //nolint:containedctx // fs.FS has no other way to pass it
	files fs.FS
}

// Open implements [fs.FS].
func (c cancelableFS) Open(name string) (fs.File, error) {
	if err := c.ctx.Err(); err != nil {
		return nil, err
	}
	return c.files.Open(name)
}

// Lstat implements [fs.ReadLinkFS].
func (c cancelableFS) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(c.files, name) }

// ReadLink implements [fs.ReadLinkFS].
func (c cancelableFS) ReadLink(name string) (string, error) { return fs.ReadLink(c.files, name) }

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
