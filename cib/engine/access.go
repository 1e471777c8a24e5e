// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"strings"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
)

// As returns a view of the CIB in which all reads and writes are subject to the ACLs of user u. Closing the
// returned store has no effect.
func (e *Engine) As(u acl.User) cib.Store { return &userStore{e, u} }

// userStore is the CIB as seen by one user.
type userStore struct {
	*Engine
	user acl.User
}

// Do implements cib.Store.
func (s *userStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	req.User, req.Groups = s.user.Name, s.user.Groups
	return s.Engine.Do(ctx, req)
}

// SetAttr implements cib.Store.
func (s *userStore) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	up.User, up.Groups = s.user.Name, s.user.Groups
	return s.Engine.SetAttr(ctx, up)
}

// Attrs implements cib.Store.
func (s *userStore) Attrs(ctx context.Context, name, node string) ([]cib.Attr, error) {
	if s.user.Privileged() {
		return s.Engine.Attrs(ctx, name, node)
	}
	if err := s.awaitReadGate(ctx); err != nil {
		return nil, err
	}
	var root *etree.Element
	var table attrs.Table
	if err := s.runInLoop(ctx, func() { root, table = s.core.Root(), s.core.Table() }); err != nil {
		return nil, err
	}
	rules, bound := acl.Of(root, s.user)
	if !bound {
		return table.List(root, name, node), nil
	}
	return table.Readable(root, rules, name, node), nil
}

// Watch implements cib.Store.
func (s *userStore) Watch(ctx context.Context) (cib.Watch, error) {
	if _, err := s.current.Load().viewFor(s.user); err != nil {
		return nil, err
	}
	w, err := s.watchAll(ctx)
	switch {
	case err != nil:
		return nil, err
	case s.user.Privileged():
		return w, nil
	}
	return &userWatch{all: w, engine: s.Engine, user: s.user}, nil
}

// Close implements cib.Store.
func (s *userStore) Close() error { return nil }

// maxViews is the maximum number of per-user views that are cached for one document.
const maxViews = 64

// viewCache caches the ACL-filtered views of one document.
type viewCache struct {
	mu     sync.Mutex
	byUser map[string]func() (*publishedDoc, error) // guarded by mu
}

// viewFor returns the document filtered by a user's ACLs, or an error if the user may not
// read any of it.
func (p *publishedDoc) viewFor(u acl.User) (*publishedDoc, error) {
	if _, bound := acl.Of(p.root, u); !bound {
		return p, nil
	}
	key := strings.Join(append([]string{u.Name}, u.Groups...), "\x00")
	p.views.mu.Lock()
	view, known := p.views.byUser[key]
	if !known {
		view = sync.OnceValues(func() (*publishedDoc, error) {
			root, err := operation.View(p.root, u)
			if err != nil {
				return nil, err
			}
			seen := newPublishedDoc(root, p.seq)
			seen.version = p.version
			return seen, nil
		})
		if p.views.byUser == nil {
			p.views.byUser = map[string]func() (*publishedDoc, error){}
		}
		if len(p.views.byUser) < maxViews {
			p.views.byUser[key] = view
		}
	}
	p.views.mu.Unlock()
	return view()
}

// A userWatch is a watch that filters changes according to a user's ACLs. While no ACLs apply to the user, the watch
// delivers each change unmodified. While ACLs apply, the watch computes the user's view, which is the readable part of
// the document. The watch delivers the difference between the previous view and the new one. The user might then
// receive several changes as one, and receives nothing for a change to hidden content.
type userWatch struct {
	all    *watcher
	engine *Engine
	user   acl.User
	seq    uint64         // sequence number of the last document delivered
	seen   *etree.Element // the last view delivered, or nil if it was unfiltered
}

// Next implements cib.Watch.
func (w *userWatch) Next(ctx context.Context) (cib.Change, error) {
	for {
		ch, err := w.all.next(ctx)
		if err != nil {
			return cib.Change{}, err
		}
		if ch.seq <= w.seq {
			continue // the last delivery already included this change
		}
		p := w.engine.current.Load()
		view, err := p.viewFor(w.user)
		if err != nil {
			return cib.Change{}, err
		}
		if view == p && w.seen == nil && !ch.aclsOn {
			w.seq = ch.seq
			return ch.Change, nil
		}
		had := w.seen // nil if the last delivery was not filtered by ACLs
		w.seq, w.seen = p.seq, view.root
		if view == p {
			w.seen = nil
		}
		next := cib.Change{Version: p.version, Client: ch.Client}
		if had == nil || w.seen == nil || ch.Snapshot != nil {
			next.Snapshot = view.text()
			return next, nil
		}
		if diff := patch.Make(had, view.root); diff != nil {
			next.Patchset = document.Format(diff)
			return next, nil
		}
	}
}

// Close implements cib.Watch.
func (w *userWatch) Close() error { return w.all.Close() }
