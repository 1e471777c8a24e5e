// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/paths"
)

// tempPrefix begins the name of each temporary file. A backup skips such files.
const tempPrefix = ".quorate-tmp-"

// An action is what a restore does to one file.
type action string

const (
	keep    action = ""
	add     action = "create"
	replace action = "replace"
	adjust  action = "reset the owner and mode of"
)

// A fileChange is one difference between a backup and the node. The IDs of the file's owner are those of this machine.
type fileChange struct {
	file

	where  location
	action action
}

// onThisMachine returns the owner with the IDs that its names have here. A name that does not exist is replaced with
// the caller's own ID, because the saved ID might belong to somebody else. The second result lists such names.
func (o owner) onThisMachine() (owner, []string) {
	var unknown []string
	if u, err := user.Lookup(o.user); err == nil {
		o.uid, _ = strconv.Atoi(u.Uid) // always a number on Unix
	} else if o.user != "" {
		o.uid, unknown = os.Geteuid(), append(unknown, "user "+o.user)
	}
	if g, err := user.LookupGroup(o.group); err == nil {
		o.gid, _ = strconv.Atoi(g.Gid)
	} else if o.group != "" {
		o.gid, unknown = os.Getegid(), append(unknown, "group "+o.group)
	}
	return o, unknown
}

// compare returns what must be done to make the node's file equal to f.
func compare(node paths.Tree, where location, f file) (action, error) {
	onDisk := node.Abs(f.path)
	link, err := os.Lstat(onDisk)
	if errors.Is(err, fs.ErrNotExist) {
		return add, nil
	}
	if err != nil {
		return keep, err
	}
	isLink := link.Mode()&fs.ModeSymlink != 0 && f.path != where.anchor
	info, err := os.Stat(onDisk)
	switch {
	case isLink && f.isDir:
		return keep, fmt.Errorf("%s is a symbolic link, but a directory in the backup; move it away", onDisk)
	case isLink && (err != nil || !info.Mode().IsRegular()):
		return replace, nil
	case err != nil:
		return keep, err
	case info.IsDir() != f.isDir || !f.isDir && !info.Mode().IsRegular():
		return keep, fmt.Errorf("%s is of another type than in the backup; move it away", onDisk)
	}
	has := ownerOf(info)
	sameAccess := info.Mode().Perm() == f.mode && has.uid == f.owner.uid && has.gid == f.owner.gid
	if !f.isDir {
		if info.Size() != int64(len(f.data)) {
			return replace, nil
		}
		if data, err := os.ReadFile(onDisk); err != nil || !bytes.Equal(data, f.data) {
			return replace, err
		}
	}
	if sameAccess {
		return keep, nil
	}
	return adjust, nil
}

// A transaction changes files in a way that can be rolled back. It writes all new contents to temporary files before it
// replaces any file, so that a full disk changes nothing. If the process is killed, each file is either old or new.
type transaction struct {
	node    paths.Tree
	anchors map[string]*os.Root
	renames []func() error // moves the temporary files into place
	undo    []func() error // reverts the steps taken so far, when run from last to first
	cleanup []func() error // removes the replaced files
}

// apply makes the changes. The caller must then call finish or rollBack, even after an error.
func (t *transaction) apply(changes []fileChange) error {
	t.anchors = map[string]*os.Root{}
	for _, c := range changes {
		if err := t.prepare(c); err != nil {
			return fmt.Errorf("%s: %w", t.node.Abs(c.path), err)
		}
	}
	for _, rename := range t.renames {
		if err := rename(); err != nil {
			return err
		}
	}
	return nil
}

func (t *transaction) prepare(c fileChange) error {
	root, err := t.open(c.where.anchor)
	if err != nil {
		return err
	}
	name := path.Clean("." + strings.TrimPrefix(c.path, c.where.anchor))
	if !c.isDir {
		return t.prepareFile(root, name, c)
	}
	if err := t.makeDirs(root, name); err != nil {
		return err
	}
	before, err := root.Stat(name)
	if err != nil {
		return err
	}
	set := func(o owner, mode fs.FileMode) error {
		return errors.Join(root.Chown(name, o.uid, o.gid), root.Chmod(name, mode))
	}
	t.undo = append(t.undo, func() error { return set(ownerOf(before), before.Mode()) })
	return set(c.owner, c.mode)
}

// open returns an anchor directory, which it creates if necessary.
func (t *transaction) open(anchor string) (*os.Root, error) {
	if root := t.anchors[anchor]; root != nil {
		return root, nil
	}
	if err := t.makeDirs(wholeSystem{}, t.node.Abs(anchor)); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(t.node.Abs(anchor))
	if err == nil {
		t.anchors[anchor] = root
	}
	return root, err
}

// A tree is the part of [os.Root] that makeDirs needs.
type tree interface {
	Stat(name string) (fs.FileInfo, error)
	Mkdir(name string, mode fs.FileMode) error
	Chmod(name string, mode fs.FileMode) error
	Remove(name string) error
}

// wholeSystem is the tree of all files.
type wholeSystem struct{}

func (wholeSystem) Stat(name string) (fs.FileInfo, error)     { return os.Stat(name) }
func (wholeSystem) Mkdir(name string, mode fs.FileMode) error { return os.Mkdir(name, mode) }
func (wholeSystem) Chmod(name string, mode fs.FileMode) error { return os.Chmod(name, mode) }
func (wholeSystem) Remove(name string) error                  { return os.Remove(name) }

// makeDirs creates a directory and its missing parents, with mode 0755 whatever the umask is.
func (t *transaction) makeDirs(in tree, name string) error {
	if _, err := in.Stat(name); !errors.Is(err, fs.ErrNotExist) || name == filepath.Dir(name) {
		return err
	}
	if err := t.makeDirs(in, filepath.Dir(name)); err != nil {
		return err
	}
	if err := in.Mkdir(name, 0o700); err != nil {
		return err
	}
	t.undo = append(t.undo, func() error { return in.Remove(name) })
	return in.Chmod(name, 0o755)
}

// prepareFile writes a file under a temporary name, and keeps a second link to the file that it will replace.
func (t *transaction) prepareFile(root *os.Root, name string, c fileChange) error {
	dir := path.Dir(name)
	fresh, old := path.Join(dir, tempPrefix+rand.Text()), path.Join(dir, tempPrefix+rand.Text())
	f, err := root.OpenFile(fresh, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	t.undo = append(t.undo, func() error { return root.RemoveAll(fresh) })
	_, err = f.Write(c.data)
	if err := errors.Join(err, f.Chown(c.owner.uid, c.owner.gid), f.Chmod(c.mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	revert := func() error { return root.Remove(name) }
	if c.action != add {
		if err := root.Link(name, old); err != nil {
			return err
		}
		removeOld := func() error { return root.RemoveAll(old) }
		t.undo, t.cleanup = append(t.undo, removeOld), append(t.cleanup, removeOld)
		revert = func() error { return root.Rename(old, name) }
	}
	t.renames = append(t.renames, func() error {
		if err := root.Rename(fresh, name); err != nil {
			return err
		}
		t.undo = append(t.undo, revert)
		d, err := root.Open(dir)
		if err != nil {
			return err
		}
		return errors.Join(d.Sync(), d.Close())
	})
	return nil
}

// finish makes the changes permanent.
func (t *transaction) finish() error { return t.end(t.cleanup) }

// rollBack reverts the changes.
func (t *transaction) rollBack() error { return t.end(t.undo) }

// end runs steps from last to first. It stops at an error, because the remaining steps would delete the old files.
func (t *transaction) end(steps []func() error) error {
	defer func() {
		for _, root := range t.anchors {
			_ = root.Close()
		}
	}()
	for _, step := range slices.Backward(steps) {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
