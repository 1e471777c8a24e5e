// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

const (
	// format is the version of the archive's layout. Increase it if an older release would restore an archive wrongly.
	format = 1

	manifestName = "quorate-backup.json" // always the first entry
	cibName      = "cib.xml"
	filePrefix   = "files" // precedes the absolute path of each file

	maxSize    = 256 << 20 // the maximum size of an unpacked archive, in bytes
	maxEntries = 100_000
)

var errNotBackup = errors.New("it was not made by quorate backup")

// A manifest describes an archive.
type manifest struct {
	Format  int       `json:"format"`
	Release string    `json:"release"`
	Created time.Time `json:"created"`
	Host    string    `json:"host"`
	// Checksums holds the SHA-256 checksum of every other entry, by its name in the archive.
	Checksums map[string]string `json:"checksums"`
}

// An archive is a backup in memory.
type archive struct {
	manifest

	cib   *etree.Element // nil if the machine had no CIB
	files []file         // a directory precedes its contents
}

// A file is a regular file or a directory.
type file struct {
	path     string // absolute, without the node's root
	isDir    bool
	mode     fs.FileMode // only the permission bits
	owner    owner
	modified time.Time
	data     []byte
}

// An owner is a user and a group. The names take precedence, because the IDs differ between machines.
type owner struct {
	user, group string // "" if the ID has no name
	uid, gid    int
}

func checksum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// encode returns the archive in its stored form.
func (a *archive) encode() ([]byte, error) {
	var entries []file // each path is the name in the archive
	if a.cib != nil {
		entries = append(entries, file{path: cibName, mode: 0o600, modified: a.Created, data: document.Format(a.cib)})
	}
	for _, f := range a.files {
		f.path = filePrefix + f.path
		entries = append(entries, f)
	}
	m := a.manifest
	m.Checksums = map[string]string{}
	for _, f := range entries {
		m.Checksums[f.path] = checksum(f.data)
	}
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	w := tar.NewWriter(z)
	for _, f := range slices.Insert(entries, 0, file{path: manifestName, mode: 0o600, modified: a.Created, data: text}) {
		if err := writeEntry(w, f); err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
	}
	err = errors.Join(w.Close(), z.Close())
	return out.Bytes(), err
}

func writeEntry(w *tar.Writer, f file) error {
	h := &tar.Header{
		Typeflag: tar.TypeReg,
		Name:     f.path,
		Size:     int64(len(f.data)),
		Mode:     int64(f.mode),
		Uname:    f.owner.user,
		Gname:    f.owner.group,
		Uid:      f.owner.uid,
		Gid:      f.owner.gid,
		ModTime:  f.modified,
	}
	if f.isDir {
		h.Typeflag, h.Name = tar.TypeDir, f.path+"/"
	}
	if err := w.WriteHeader(h); err != nil {
		return err
	}
	_, err := w.Write(f.data)
	return err
}

// decode reads a stored archive and validates all of it.
func decode(stored io.Reader) (*archive, error) {
	z, err := gzip.NewReader(stored)
	if err != nil {
		return nil, errNotBackup
	}
	plain := &io.LimitedReader{R: z, N: maxSize}
	r := tar.NewReader(plain)
	a := &archive{}
	if a.manifest, err = readManifest(r); err != nil {
		return nil, err
	}
	err = a.readEntries(r)
	if err == nil {
		_, err = io.Copy(io.Discard, plain) // gzip verifies its own checksum at the end
	}
	if plain.N == 0 {
		return nil, fmt.Errorf("it holds more than %d MiB", maxSize>>20)
	}
	if err != nil {
		return nil, err
	}
	return a, a.checkTree()
}

func readManifest(r *tar.Reader) (manifest, error) {
	var m manifest
	if h, err := r.Next(); err != nil || h.Name != manifestName {
		return m, errNotBackup
	}
	// Decode reads the format even if a later format has changed the type of another field.
	err := json.NewDecoder(r).Decode(&m)
	switch {
	case m.Format > format:
		return m, fmt.Errorf("it has format %d, and this release reads only format %d; install Quorate %q or later",
			m.Format, format, m.Release)
	case err != nil:
		return m, fmt.Errorf("it is damaged: %s: %w", manifestName, err)
	case m.Format < 1 || len(m.Checksums) > maxEntries:
		return m, errNotBackup
	}
	return m, nil
}

// readEntries reads the entries that follow the manifest. They must be exactly those that the manifest lists.
func (a *archive) readEntries(r *tar.Reader) error {
	expected := maps.Clone(a.Checksums)
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("it is damaged: %w", err)
		}
		name := strings.TrimSuffix(h.Name, "/")
		if h.Typeflag != tar.TypeReg && h.Typeflag != tar.TypeDir || h.Size > maxSize || h.Mode&^0o777 != 0 || h.Uid < 0 || h.Gid < 0 {
			return fmt.Errorf("the entry %q is not an ordinary file or directory", name)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			return fmt.Errorf("it is damaged: %q: %w", name, err)
		}
		if err := a.add(name, h, data); err != nil {
			return err
		}
		if expected[name] != checksum(data) {
			return fmt.Errorf("it is damaged: the entry %q does not match the manifest", name)
		}
		delete(expected, name)
	}
	if len(expected) > 0 {
		return fmt.Errorf("it is damaged: the entry %q is missing", slices.Min(slices.Collect(maps.Keys(expected))))
	}
	return nil
}

func (a *archive) add(name string, h *tar.Header, data []byte) error {
	if name == cibName {
		var err error
		a.cib, err = parseCIB(data)
		return err
	}
	abs, ok := strings.CutPrefix(name, filePrefix)
	if _, known := locate(abs); !ok || !known {
		return fmt.Errorf("the entry %q is outside the directories that a backup covers", name)
	}
	a.files = append(a.files, file{
		path:     abs,
		isDir:    h.Typeflag == tar.TypeDir,
		mode:     h.FileInfo().Mode().Perm(),
		owner:    owner{user: h.Uname, group: h.Gname, uid: h.Uid, gid: h.Gid},
		modified: h.ModTime,
		data:     data,
	})
	return nil
}

func parseCIB(data []byte) (*etree.Element, error) {
	root, err := document.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("its CIB is damaged: %w", err)
	}
	if root.Tag != "cib" || document.Child(root, "configuration") == nil {
		return nil, errors.New("its CIB has no configuration")
	}
	if faults := schema.Validate(root, nil); len(faults) > 0 {
		return nil, fmt.Errorf("its CIB is not valid: %s", faults[0])
	}
	return root, nil
}

// checkTree checks that each file follows the directory that contains it.
func (a *archive) checkTree() error {
	dirs := map[string]bool{}
	for _, f := range a.files {
		l, _ := locate(f.path)
		if f.path != l.path && !dirs[path.Dir(f.path)] {
			return fmt.Errorf("it is damaged: there is no directory for %q", f.path)
		}
		if f.path == l.anchor && !f.isDir {
			return fmt.Errorf("it is damaged: %q is not a directory", f.path)
		}
		dirs[f.path] = f.isDir
	}
	return nil
}

// contents returns the data of a file in the archive, or nil if there is no such file.
func (a *archive) contents(path string) []byte {
	if i := slices.IndexFunc(a.files, func(f file) bool { return f.path == path }); i >= 0 {
		return a.files[i].data
	}
	return nil
}
