// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"bytes"
	"compress/bzip2"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	packer "github.com/quorate/quorate/internal/bzip2"
)

func TestCompressedFileStaysCompressed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pe-input-1.bz2")
	if err := os.WriteFile(path, packer.Compress(document.Format(document.Empty(""))), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := openFile(&cli.IO{}, path, "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="a" class="lsb" type="x"/>`)}); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(bzip2.NewReader(bytes.NewReader(data)))
	if err != nil || !bytes.Contains(text, []byte(`id="a"`)) {
		t.Errorf("%v\n%s", err, text)
	}
}
