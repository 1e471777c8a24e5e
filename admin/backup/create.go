// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/messaging/conf"
)

// A Summary describes a backup that [Create] has written.
type Summary struct {
	Path     string
	Contents string // such as "configuration 0.12 and 3 files"
}

// Create writes a backup of the node to dest. If dest is "", it chooses a name in the current directory. The backup
// records the release, so that a program that cannot read its format can name one that can.
func Create(ctx context.Context, node Node, release, dest string) (Summary, error) {
	host, _ := os.Hostname() // without a name, the machine's own key is not restored
	a := &archive{Format: format, Release: release, Created: time.Now().UTC().Truncate(time.Second), Host: host}
	for _, l := range locations {
		if err := a.collect(node, l.path); errors.Is(err, fs.ErrPermission) {
			return Summary{}, fail(Denied, "%w; run the command as root", err)
		} else if err != nil {
			return Summary{}, fail(Unreadable, "%w", err)
		}
	}
	root, err := readCIB(ctx, node)
	if err != nil {
		return Summary{}, &Error{Reason: CIBUnusable, Err: err}
	}
	if root == nil && len(a.files) == 0 {
		return Summary{}, fail(NoInput, "this machine has no cluster configuration to back up")
	}
	a.setCIB(node, root)
	warnOfOutsideKeys(node, a)
	data, err := a.encode()
	if err == nil {
		_, err = decode(bytes.NewReader(data))
	}
	if err != nil {
		return Summary{}, fail(BadArchive, "the backup could not be restored, so it was not written: %w", err)
	}
	dest = cmp.Or(dest, "quorate-"+host+"-"+a.Created.Format("20060102T150405Z")+".tar.gz")
	if err := writePrivately(dest, data); err != nil {
		return Summary{}, fail(Unwritable, "cannot write %s: %w", dest, err)
	}
	return Summary{Path: dest, Contents: a.describe()}, nil
}

// collect adds a file or a directory tree to the archive, if it exists. For a symbolic link to a file, it adds the
// contents of that file.
func (a *archive) collect(node Node, name string) error {
	onDisk := node.Paths.Abs(name)
	link, err := os.Lstat(onDisk)
	if errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(path.Base(name), tempPrefix) {
		return nil
	}
	if err != nil {
		return err
	}
	l, _ := locate(name)
	info, err := os.Stat(onDisk)
	if errors.Is(err, fs.ErrPermission) {
		return err
	}
	if err != nil || !info.Mode().IsRegular() && !link.IsDir() && (!info.IsDir() || name != l.anchor) {
		node.warn("%s is not in the backup, because it is neither a file, a link to a file, nor a directory", onDisk)
		return nil
	}
	if info.Size() > maxSize {
		return fmt.Errorf("%s is larger than the %d MiB that a backup can hold; move it elsewhere", onDisk, maxSize>>20)
	}
	f := file{path: name, isDir: info.IsDir(), mode: info.Mode().Perm(), owner: ownerOf(info).withNames(), modified: info.ModTime()}
	var children []os.DirEntry
	if f.isDir {
		children, err = os.ReadDir(onDisk)
	} else {
		f.data, err = os.ReadFile(onDisk)
	}
	a.files = append(a.files, f)
	for _, child := range children {
		if err == nil {
			err = a.collect(node, name+"/"+child.Name())
		}
	}
	return err
}

// ownerOf returns the IDs of a file's owner, without their names.
func ownerOf(info fs.FileInfo) owner {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return owner{}
	}
	return owner{uid: int(st.Uid), gid: int(st.Gid)}
}

func (o owner) withNames() owner {
	if u, err := user.LookupId(strconv.Itoa(o.uid)); err == nil {
		o.user = u.Username
	}
	if g, err := user.LookupGroupId(strconv.Itoa(o.gid)); err == nil {
		o.group = g.Name
	}
	return o
}

// readCIB returns the newest CIB that the node can get, or nil if it has none.
func readCIB(ctx context.Context, node Node) (*etree.Element, error) {
	if !node.hasLiveCIB(ctx) {
		root, err := disk.ReadLatest(node.Paths.CIBDir())
		if errors.Is(err, fs.ErrNotExist) {
			node.warn("this machine has no CIB, so the backup holds only files")
			return nil, nil //nolint:nilnil // no CIB is not an error
		}
		if err == nil {
			node.warn("the cluster is not running on this node, so the other nodes may have a newer configuration")
		}
		return root, err
	}
	store, err := node.OpenCIB()
	if err != nil {
		return nil, err
	}
	defer func() { _ = store.Close() }()
	ctx, cancel := context.WithTimeout(ctx, cibTimeout)
	defer cancel()
	if err := cibio.Sync(ctx, store, "quorate backup"); err != nil && ctx.Err() == nil {
		node.warn("this node cannot confirm that its CIB is up to date, so the other nodes may have a newer configuration")
	}
	return cibio.Read(ctx, store)
}

// setCIB adds a CIB to the archive, without its status and without the means to roll back an unconfirmed commit.
func (a *archive) setCIB(node Node, root *etree.Element) {
	if root == nil {
		return
	}
	if _, pending := trial.Pending(root); pending {
		node.warn("the backup includes a commit that has not been confirmed yet")
	}
	a.cib = trial.Without(root)
	if status := document.Child(a.cib, "status"); status != nil {
		a.cib.RemoveChild(status)
	}
	document.Add(a.cib, "status")
}

// warnOfOutsideKeys warns if the settings name a key file in a directory that a backup does not cover.
func warnOfOutsideKeys(node Node, a *archive) {
	keys := []string{envfile.OfDaemons(node.Paths, slog.New(slog.DiscardHandler)).Get("PCMK_authkey_location")}
	if ring, err := conf.Read(corosyncConf, a.contents(corosyncConf)); err == nil {
		keys = append(keys, ring.Keyfile)
	}
	for _, key := range keys {
		if key != "" && a.contents(path.Clean(strings.TrimPrefix(key, node.Paths.Root))) == nil {
			node.warn("the key %s is not in the backup; copy it separately", key)
		}
	}
}

// describe summarizes the contents of the archive.
func (a *archive) describe() string {
	count := 0
	for _, f := range a.files {
		if !f.isDir {
			count++
		}
	}
	files := strconv.Itoa(count) + " files"
	if count == 1 {
		files = "1 file"
	}
	if a.cib == nil {
		return files
	}
	return fmt.Sprintf("configuration %s.%s and %s", document.Get(a.cib, "admin_epoch"), document.Get(a.cib, "epoch"), files)
}

// writePrivately creates a file that only the caller can read. It replaces an earlier backup atomically.
func writePrivately(dest string, data []byte) error {
	if !isReplaceable(dest) {
		return errors.New("it exists and is not a backup; choose another file name")
	}
	return atomicfile.WritePrivate(dest, data)
}

// isReplaceable reports whether a path is unused, or names an empty file or a backup.
func isReplaceable(dest string) bool {
	info, err := os.Lstat(dest)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return err != nil || info.Mode().IsRegular()
	}
	f, err := os.Open(dest)
	if err != nil {
		return false
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return false
	}
	_, err = readManifest(tar.NewReader(z))
	return !errors.Is(err, errNotBackup)
}
