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

// An edition is an immutable version of the CIB, as visible to one or more users.
type edition struct {
	root    *etree.Element
	picture func() (*view.Picture, error)
}

func newEdition(root *etree.Element) *edition {
	return &edition{root, sync.OnceValues(func() (*view.Picture, error) { return view.Draw(root, time.Now()) })}
}

func emptyEdition() *edition { return newEdition(document.Empty(document.DefaultSchema)) }

// A Shelf is a cache that lets feeds share CIB documents, which account for most of the
// console's memory use. Each feed still reads its own document. The feed switches to a
// shared copy only if that copy equals its own. A user therefore never sees another user's
// private data. The zero value is ready to use.
type Shelf struct {
	mu       sync.Mutex
	editions []weak.Pointer[edition] // guarded by mu
}

// share calls the function build to create a document, and returns the shared copy of that
// document. Only one document is built at a time, to limit memory use.
func (s *Shelf) share(build func() (*etree.Element, error)) (*edition, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	root, err := build()
	if err != nil {
		return nil, err
	}
	s.editions = slices.DeleteFunc(s.editions, func(p weak.Pointer[edition]) bool { return p.Value() == nil })
	for _, p := range s.editions {
		if e := p.Value(); e != nil && document.Equal(e.root, root) {
			return e, nil
		}
	}
	e := newEdition(root)
	s.editions = append(s.editions, weak.Make(e))
	return e, nil
}
