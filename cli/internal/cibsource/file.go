// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/internal/ipc"
)

// maxFile is the maximum size of a CIB file.
const maxFile = 64 << 20

// A file is a cib.Store that keeps the CIB in a file.
type file struct {
	path string
	mode fs.FileMode
	user acl.User // the user named by CIB_user; the zero value has all permissions
	// compressed is true if the file is compressed with bzip2, as saved scheduler inputs are.
	// Such a file is compressed again when it is written.
	compressed bool
	mu         sync.Mutex
	root       *etree.Element // guarded by mu; never changed in place
}

// openFile opens the CIB in a file. The path "-" means standard input.
func openFile(sys *cli.IO, path, user string) (*file, error) {
	out := &file{path: path, user: userNamed(user)}
	text := sys.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, exit.Errorf(exit.NoSuch, "Could not connect to the CIB: No such device or address")
		}
		if err != nil {
			return nil, exit.Errorf(exit.NoInput, "%w", err)
		}
		defer f.Close()
		fi, err := f.Stat()
		if err != nil {
			return nil, exit.Errorf(exit.NoInput, "%w", err)
		}
		text, out.mode = f, fi.Mode()
	} else {
		out.mode = fs.ModeNamedPipe
	}
	data, err := read(text)
	if err == nil {
		out.compressed = bytes.HasPrefix(data, []byte("BZh"))
		out.root, err = document.Parse(data)
	}
	if err != nil {
		return nil, exit.Errorf(exit.DataErr, "%s: %w", path, err)
	}
	// The CIB daemon logs its latest changes separately before it writes them to cib.xml. If the file is the daemon's
	// cib.xml, read the logged changes too. They would otherwise be lost when this tool rewrites the file.
	if target, err := filepath.EvalSymlinks(path); err == nil && out.mode.IsRegular() && filepath.Base(target) == "cib.xml" {
		if latest, err := disk.ReadLatest(filepath.Dir(target)); err == nil {
			out.root = latest
		}
	}
	return out, nil
}

// Parse reads a document that a user supplies.
func Parse(r io.Reader) (*etree.Element, error) {
	data, err := read(r)
	if err != nil {
		return nil, err
	}
	return document.Parse(data)
}

func read(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if err == nil && len(data) > maxFile {
		err = fmt.Errorf("the file is larger than %d bytes", maxFile)
	}
	return data, err
}

func userNamed(name string) acl.User {
	if name == "" {
		return acl.User{}
	}
	return acl.User(ipc.CallerNamed(name))
}

// Do implements cib.Store.
func (f *file) Do(_ context.Context, req cib.Request) (cib.Result, error) {
	u := f.user
	if req.User != "" {
		u = userNamed(req.User)
	}
	req.User, req.Groups = u.Name, u.Groups
	f.mu.Lock()
	defer f.mu.Unlock()
	if req.Op == cib.OpQuery {
		return operation.Query(f.root, req)
	}
	meta := operation.Meta{File: true}
	if err := operation.CheckHazards(f.root, req, meta, time.Now(), ""); err != nil {
		return cib.Result{}, err
	}
	out, err := operation.Apply(f.root, req, meta)
	if err != nil {
		return cib.Result{}, err
	}
	if req.DryRun || !out.Changed {
		return out.Result, nil
	}
	if !f.mode.IsRegular() {
		return cib.Result{}, exit.Errorf(exit.CantCreat, "%s is not a regular file, so changes cannot be written back", f.path)
	}
	text := document.Format(out.Root)
	if f.compressed {
		text = bzip2.Compress(text)
	}
	if err := Overwrite(f.path, text); err != nil {
		return cib.Result{}, exit.Errorf(exit.CantCreat, "%w", err)
	}
	f.root = out.Root
	return out.Result, nil
}

// Watch implements cib.Store. It delivers one snapshot of the file and no changes.
func (f *file) Watch(context.Context) (cib.Watch, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	seen, err := operation.View(f.root, f.user)
	if err != nil {
		return nil, err
	}
	return &fileWatch{first: &cib.Change{Version: operation.VersionOf(f.root), Snapshot: document.Format(seen)}}, nil
}

// SetAttr implements cib.Store. It writes the attribute to the file immediately and ignores any
// dampening delay.
func (f *file) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	up.Dampen = 0
	f.mu.Lock()
	root := f.root
	f.mu.Unlock()
	id := attrs.NodeID(root, up.Node)
	if id == "" {
		return exit.Errorf(exit.NoSuch, "node %q is unknown", up.Node)
	}
	up.Node = attrs.Spelling(root, id, up.Node)
	writes, err := attrWrites(root, up, id)
	if err != nil {
		return err
	}
	for _, req := range writes {
		if _, err := f.Do(ctx, req); err != nil {
			return err
		}
	}
	return nil
}

func attrWrites(root *etree.Element, up cib.AttrUpdate, id string) ([]cib.Request, error) {
	if !up.Permanent {
		return transientWrites(root, attrs.Update{AttrUpdate: up, NodeID: id})
	}
	place := attrs.Place{Scope: attrs.ScopeNodes, NodeID: id, NodeName: up.Node, Set: up.Set, Name: up.Name}
	if !up.Delete {
		section, data := place.Update(root, up.Value)
		return []cib.Request{{Op: cib.OpModify, Section: section, Data: document.Compact(data), CanCreate: true}}, nil
	}
	var writes []cib.Request
	for _, nv := range attrs.Find(root, place) {
		writes = append(writes, cib.Request{Op: cib.OpDelete, XPath: "//nvpair[@id='" + document.ID(nv) + "']"})
	}
	return writes, nil
}

// transientWrites converts an update of transient attributes into CIB writes, one per attribute. A
// live cluster would batch the writes. They are kept separate here because test scripts expect the
// version of a CIB file to increase once per attribute.
func transientWrites(root *etree.Element, up attrs.Update) ([]cib.Request, error) {
	var table attrs.Table
	if _, err := table.Take(root, up); err != nil {
		return nil, err
	}
	var writes []cib.Request
	for _, e := range table.Due() {
		writes = append(writes, table.Writes(root, []attrs.Entry{e})...)
	}
	return writes, nil
}

// Attrs implements cib.Store.
func (f *file) Attrs(_ context.Context, name, node string) ([]cib.Attr, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if rules, bound := acl.Of(f.root, f.user); bound {
		return new(attrs.Table).Readable(f.root, rules, name, node), nil
	}
	return new(attrs.Table).List(f.root, name, node), nil
}

// Close implements cib.Store.
func (f *file) Close() error { return nil }

type fileWatch struct{ first *cib.Change }

func (w *fileWatch) Next(ctx context.Context) (cib.Change, error) {
	if c := w.first; c != nil {
		w.first = nil
		return *c, nil
	}
	<-ctx.Done()
	return cib.Change{}, fmt.Errorf("cannot watch the CIB file: %w", ctx.Err())
}

func (w *fileWatch) Close() error { return nil }
