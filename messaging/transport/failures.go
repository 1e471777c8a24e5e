// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"maps"
	"sync"
)

// failureCounts counts send errors for each path, for up to maxAddrs paths.
type failureCounts struct {
	mu sync.Mutex
	by map[Path]Failures // guarded by mu
}

func (f *failureCounts) count(link int, to *sockaddr, add func(*Failures)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := Path{link, to.addrPort()}
	n, known := f.by[p]
	if !known && len(f.by) >= maxAddrs {
		return
	}
	if f.by == nil {
		f.by = map[Path]Failures{}
	}
	add(&n)
	f.by[p] = n
}

func (f *failureCounts) get() map[Path]Failures {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.by)
}
