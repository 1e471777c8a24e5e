// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
)

// The type unpacked caches the CIB as the scheduler reads it.
type unpacked struct {
	view    *view.Cluster
	cached  *status.Cluster
	version cib.Version
}

// cluster returns the current CIB, or nil if it cannot be read.
func (u *unpacked) cluster() *status.Cluster {
	if u.cached == nil || u.version != u.view.Version {
		c, err := status.Unpack(u.view.Root, status.Settings{Now: u.view.Now.Wall})
		if err != nil {
			return nil
		}
		u.cached, u.version = c, u.view.Version
	}
	return u.cached
}

// drop frees the cache.
func (u *unpacked) drop() { u.cached = nil }
