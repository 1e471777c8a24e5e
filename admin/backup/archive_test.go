// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/paths"
)

func TestMachineKeyStaysOnItsMachine(t *testing.T) {
	a := &archive{Format: format, Host: "elsewhere", files: []file{
		{path: "/etc/pacemaker", isDir: true, mode: 0o750, owner: owner{uid: os.Geteuid(), gid: os.Getegid()}},
		{path: machineKey, mode: 0o400},
	}}
	root := t.TempDir()
	plan, err := Prepare(t.Context(), Node{Paths: paths.Tree{Root: root}}, store(t, encoded(t, a)), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if text := strings.Join(plan.Describe(), "\n"); !strings.Contains(text, "remote.key is not restored") {
		t.Errorf("the plan does not mention the key:\n%s", text)
	}
	if err := plan.Apply(t.Context()); err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(root + "/etc/pacemaker"); err != nil || len(entries) > 0 {
		t.Errorf("want a directory without the key of another machine, got %v, %v", entries, err)
	}
}

func encoded(t *testing.T, a *archive) []byte {
	t.Helper()
	data, err := a.encode()
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func store(t *testing.T, data []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "backup.tar.gz")
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// rewritten returns a copy of a stored archive in which edit has changed the entry of the ring's key. The entry is
// omitted if edit clears its name.
func rewritten(t *testing.T, stored []byte, edit func(h *tar.Header, data []byte)) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(stored))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	packer := gzip.NewWriter(&out)
	r, w := tar.NewReader(z), tar.NewWriter(packer)
	for h, end := r.Next(); end == nil; h, end = r.Next() {
		data, _ := io.ReadAll(r)
		if h.Name == "files/etc/corosync/authkey" {
			edit(h, data)
		}
		if h.Name != "" {
			err = errors.Join(err, w.WriteHeader(h))
			_, _ = w.Write(data[:h.Size])
		}
	}
	if err := errors.Join(err, w.Close(), packer.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestBadArchivesAreRefused(t *testing.T) {
	good := encoded(t, &archive{Format: format, files: []file{
		{path: "/etc/corosync", isDir: true},
		{path: "/etc/corosync/authkey", data: []byte("ring key")},
		{path: "/etc/corosync/filler", data: []byte(rand.Text() + rand.Text() + rand.Text() + rand.Text())},
	}})
	withFiles := func(files ...file) []byte {
		return encoded(t, &archive{Format: format, files: files})
	}
	ring := file{path: "/etc/corosync", isDir: true}
	for _, c := range []struct {
		data []byte
		want string
	}{
		{nil, `not made by quorate backup`},
		{[]byte("<cib/>"), `not made by quorate backup`},
		{good[:len(good)-60], `unexpected EOF`},
		{good[:len(good)-2], `unexpected EOF`},
		{encoded(t, &archive{Format: format + 1}), `has format 2`},
		{encoded(t, &archive{Format: format, cib: document.New("cib")}), `no configuration`},
		{withFiles(ring, file{path: "/etc/corosync/../shadow"}), `outside the directories`},
		{withFiles(file{path: "/etc/corosync-other"}), `outside the directories`},
		{withFiles(file{path: "/var/lib/pacemaker/cib/cib.xml"}), `outside the directories`},
		{withFiles(file{path: "/etc/corosync"}), `not a directory`},
		{withFiles(ring, ring), `does not match`},
		{withFiles(ring, file{path: "/etc/corosync/a"}, file{path: "/etc/corosync/a/b"}), `no directory for`},
		{rewritten(t, good, func(_ *tar.Header, data []byte) { data[0]++ }), `does not match`},
		{rewritten(t, good, func(h *tar.Header, _ []byte) { h.Name = "" }), `is missing`},
		{rewritten(t, good, func(h *tar.Header, _ []byte) { h.Name = "/etc/corosync/authkey" }), `outside the directories`},
		{rewritten(t, good, func(h *tar.Header, _ []byte) { h.Mode = 0o4755 }), `not an ordinary file`},
		{rewritten(t, good, func(h *tar.Header, _ []byte) { h.Typeflag, h.Linkname, h.Size = tar.TypeSymlink, "..", 0 }), `not an ordinary`},
	} {
		_, err := Prepare(t.Context(), Node{Paths: paths.Tree{Root: t.TempDir()}}, store(t, c.data), Options{})
		if e, ok := errors.AsType[*Error](err); !ok || e.Reason != BadArchive || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want a bad archive with %q", err, c.want)
		}
	}
}
