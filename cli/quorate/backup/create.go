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
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging/conf"
)

// create writes a backup of the node to dest. If dest is "", it chooses a name in the current directory.
func create(ctx context.Context, io *cli.IO, dest string) error {
	host, _ := os.Hostname() // without a name, the machine's own key is not restored
	a := &archive{Format: format, Release: cli.Release, Created: time.Now().UTC().Truncate(time.Second), Host: host}
	for _, l := range locations {
		if err := a.collect(io, l.path); errors.Is(err, fs.ErrPermission) {
			return exit.Errorf(exit.InsufficientPriv, "quorate backup: %w; run the command as root", err)
		} else if err != nil {
			return exit.Errorf(exit.IOErr, "quorate backup: %w", err)
		}
	}
	root, err := readCIB(ctx, io)
	if err != nil {
		return cibsource.Failed("quorate backup: cannot read the CIB", err)
	}
	if root == nil && len(a.files) == 0 {
		return exit.Errorf(exit.NoInput, "quorate backup: this machine has no cluster configuration to back up")
	}
	a.setCIB(io, root)
	warnOfOutsideKeys(io, a)
	data, err := a.encode()
	if err == nil {
		_, err = decode(bytes.NewReader(data))
	}
	if err != nil {
		return exit.Errorf(exit.DataErr, "quorate backup: the backup could not be restored, so it was not written: %w", err)
	}
	dest = cmp.Or(dest, "quorate-"+host+"-"+a.Created.Format("20060102T150405Z")+".tar.gz")
	if err := writePrivately(dest, data); err != nil {
		return exit.Errorf(exit.CantCreat, "quorate backup: cannot write %s: %w", dest, err)
	}
	io.Printf("Saved %s in %s\nThe file contains keys and passwords. Protect it like root's password.\n", a.describe(), dest)
	return nil
}

func warn(io *cli.IO, format string, args ...any) {
	io.Errorf("WARNING: %s\n", quote.Line(fmt.Sprintf(format, args...)))
}

// collect adds a file or a directory tree to the archive, if it exists. For a symbolic link to a file, it adds the
// contents of that file.
func (a *archive) collect(io *cli.IO, name string) error {
	onDisk := io.Paths.Abs(name)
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
		warn(io, "%s is not in the backup, because it is neither a file, a link to a file, nor a directory", onDisk)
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
			err = a.collect(io, name+"/"+child.Name())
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
func readCIB(ctx context.Context, io *cli.IO) (*etree.Element, error) {
	if !hasLiveCIB(ctx, io) {
		root, err := disk.ReadLatest(io.Paths.CIBDir())
		if errors.Is(err, fs.ErrNotExist) {
			warn(io, "this machine has no CIB, so the backup holds only files")
			return nil, nil //nolint:nilnil // no CIB is not an error
		}
		if err == nil {
			warn(io, "the cluster is not running on this node, so the other nodes may have a newer configuration")
		}
		return root, err
	}
	store, err := cibsource.Open(io)
	if err != nil {
		return nil, err
	}
	defer func() { _ = store.Close() }()
	ctx, cancel := context.WithTimeout(ctx, cibTimeout)
	defer cancel()
	if err := cibsource.Sync(ctx, store, "quorate backup"); err != nil && ctx.Err() == nil {
		warn(io, "this node cannot confirm that its CIB is up to date, so the other nodes may have a newer configuration")
	}
	return cibsource.Read(ctx, store)
}

// setCIB adds a CIB to the archive, without its status and without the means to roll back an unconfirmed commit.
func (a *archive) setCIB(io *cli.IO, root *etree.Element) {
	if root == nil {
		return
	}
	if _, pending := trial.Pending(root); pending {
		warn(io, "the backup includes a commit that has not been confirmed yet")
	}
	a.cib = trial.Without(root)
	if status := document.Child(a.cib, "status"); status != nil {
		a.cib.RemoveChild(status)
	}
	document.Add(a.cib, "status")
}

// warnOfOutsideKeys warns if the settings name a key file in a directory that a backup does not cover.
func warnOfOutsideKeys(io *cli.IO, a *archive) {
	keys := []string{envfile.OfDaemons(io.Paths, slog.New(slog.DiscardHandler)).Get("PCMK_authkey_location")}
	if ring, err := conf.Read(corosyncConf, a.contents(corosyncConf)); err == nil {
		keys = append(keys, ring.Keyfile)
	}
	for _, key := range keys {
		if key != "" && a.contents(path.Clean(strings.TrimPrefix(key, io.Paths.Root))) == nil {
			warn(io, "the key %s is not in the backup; copy it separately", key)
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

// writePrivately creates a file that only the caller can read. It replaces an earlier backup atomically. Unlike
// [atomicfile.WriteFile], it does not keep the earlier file's owner, who might be another user.
func writePrivately(dest string, data []byte) error {
	if !isReplaceable(dest) {
		return errors.New("it exists and is not a backup; choose another file name")
	}
	f, err := os.CreateTemp(filepath.Dir(dest), tempPrefix)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), dest)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return atomicfile.SyncDir(filepath.Dir(dest))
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
