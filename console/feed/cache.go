// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"slices"
	"sync"
	"time"
	"weak"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
)

// A cibSnapshot is an immutable copy of the CIB. Users who see identical CIBs share one snapshot.
type cibSnapshot struct {
	root    *etree.Element
	picture func() (*view.Picture, error)
}

func newSnapshot(root *etree.Element) *cibSnapshot {
	return &cibSnapshot{root, sync.OnceValues(func() (*view.Picture, error) { return view.Draw(root, time.Now()) })}
}

func emptySnapshot() *cibSnapshot { return newSnapshot(document.Empty(document.DefaultSchema)) }

// A Shelf is a cache of CIB documents. The feeds of all users share this cache. It saves memory, because CIB documents
// are the console's largest data.
//
// Sharing never reveals data that ACLs hide. Each feed reads the CIB with its own user's
// permissions, and uses a cached document only if it equals what the feed has read.
//
// The zero value is ready to use.
type Shelf struct {
	mu        sync.Mutex
	snapshots []weak.Pointer[cibSnapshot] // guarded by mu

	checking sync.Mutex // lets one feed at a time check the health of the cluster, which needs much memory
}

// intern calls the given function to build a CIB document, and returns a shared snapshot of the document. If the
// cache already holds an equal snapshot, intern returns the cached one. To limit memory use, only one document is
// built at a time.
func (s *Shelf) intern(build func() (*etree.Element, error)) (*cibSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	root, err := build()
	if err != nil {
		return nil, err
	}
	s.snapshots = slices.DeleteFunc(s.snapshots, func(p weak.Pointer[cibSnapshot]) bool { return p.Value() == nil })
	for _, p := range s.snapshots {
		if e := p.Value(); e != nil && document.Equal(e.root, root) {
			return e, nil
		}
	}
	e := newSnapshot(root)
	s.snapshots = append(s.snapshots, weak.Make(e))
	return e, nil
}
