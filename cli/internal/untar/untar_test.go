// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package untar

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
	"time"
)

var modified = time.Date(2026, 11, 20, 10, 30, 0, 0, time.UTC)

// archive returns a tar stream with the given entries. Each regular file contains its index as one byte.
func archive(t *testing.T, entries ...tar.Header) io.Reader {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i, head := range entries {
		var content []byte
		if head.Typeflag == tar.TypeReg {
			content = []byte{byte(i)}
		}
		head.Size, head.ModTime = int64(len(content)), modified
		if err := w.WriteHeader(&head); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(content); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func file(name string) tar.Header { return tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o777} }

func TestFilesArePrivateAndKeepTheirTimes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	stream := archive(t, tar.Header{Name: "a/", Typeflag: tar.TypeDir}, file("a/b/log"))
	if err := Extract(stream, dir, Strict); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(filepath.Join(dir, "a/b/log"))
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o600 || !info.ModTime().Equal(modified) {
		t.Errorf("the file has mode %v and time %v", info.Mode(), info.ModTime())
	}
}

func TestOnlyLenientModeAcceptsLinksAndRepeatedNames(t *testing.T) {
	for name, entries := range map[string][]tar.Header{
		"link":          {{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "log"}, file("log")},
		"repeated name": {file("log"), file("log")},
	} {
		if err := Extract(archive(t, entries...), t.TempDir(), Strict); err == nil {
			t.Errorf("%s: strict mode accepted the archive", name)
		}
		dir := t.TempDir()
		err := Extract(archive(t, entries...), dir, Lenient)
		content, _ := os.ReadFile(filepath.Join(dir, "log"))
		if files, _ := os.ReadDir(dir); err != nil || len(files) != 1 || !bytes.Equal(content, []byte{1}) {
			t.Errorf("%s: got files %v, content %v and error %v, want only the last entry", name, files, content, err)
		}
	}
}

func TestNothingIsWrittenOutsideTheDirectory(t *testing.T) {
	for _, mode := range []Mode{Strict, Lenient} {
		parent := t.TempDir()
		err := Extract(archive(t, file("../escaped")), filepath.Join(parent, "dir"), mode)
		if _, missing := os.Stat(filepath.Join(parent, "escaped")); err == nil || !errors.Is(missing, fs.ErrNotExist) {
			t.Errorf("mode %v: Extract returned %v, and Stat returned %v", mode, err, missing)
		}
	}
}

func TestErrorAfterTheLastEntryIsReported(t *testing.T) {
	late := errors.New("wrong checksum")
	stream := io.MultiReader(archive(t, file("log")), iotest.ErrReader(late))
	if err := Extract(stream, t.TempDir(), Strict); !errors.Is(err, late) {
		t.Errorf("got %v, want %v", err, late)
	}
}
