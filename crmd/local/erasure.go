// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
)

// The DC learns the result of an operation from the CIB. The DC can miss a result if its CIB daemon is down, and a
// refresh or an executor restart erases the result before the daemon returns. The DC would then record a timeout, and
// if the operation was a stop, this node would be fenced. This node therefore sends the DC a notice for each result
// that it erases. A DC that has already seen the result ignores the notice.

// noteErasure records that the history r is about to be erased, so that the DC gets a notice
// for the last result. r may be nil.
//
// No notice is sent for a migrate_to. It is better for the DC to record a timeout in that
// case, because the timeout makes the scheduler check the migration's target node.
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

// withErasureNotices returns the callback for a CIB write that replaces the histories of the given resources. The
// callback sends the DC a notice for each erased result of those resources. Afterward the callback calls the argument
// named "then", which may be nil. Each notice carries the CIB version of the write, so that the DC's next plan does not
// rely on the old histories.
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
