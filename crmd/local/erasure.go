// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
)

// The DC learns the result of an operation from the CIB. If its CIB daemon is down, a refresh or a restart of the
// executor can erase the result before the DC has seen it. The DC would then record a timeout, and if the operation
// was a stop, this node would be fenced. The node therefore tells the DC about each result that it erases. A DC that
// has already seen the result ignores the notice.

// noteErasure records that the history r, which may be nil, is about to be erased.
//
// A migrate_to is left out. A recorded timeout is useful in that case, because it makes the scheduler check the
// migration's target node.
func (l *machine) noteErasure(r *history.Resource) {
	if r == nil {
		return
	}
	last := r.Last()
	key := document.Get(last, "transition-key")
	if isOrderedByDC(key) && !history.IsPending(last) && document.Get(last, "operation") != "migrate_to" {
		l.erasedKeys[r.ID] = key
	}
}

// withErasureNotices wraps the callback, which may be nil, of a CIB write that replaces the histories of the given
// resources. The wrapper sends the notices for those resources. They carry the version of the write, so that the DC's
// next plan does not rely on the old histories.
func (l *machine) withErasureNotices(then func(cib.Version, error), resources ...string) func(cib.Version, error) {
	var keys []string
	for _, rsc := range resources {
		if key, ok := l.erasedKeys[rsc]; ok {
			keys = append(keys, key)
			delete(l.erasedKeys, rsc)
		}
	}
	if len(keys) == 0 {
		return then
	}
	return func(v cib.Version, err error) {
		for _, key := range keys {
			l.ack(key, "the operation has ended, and its result was erased", v)
		}
		if then != nil {
			then(v, err)
		}
	}
}
