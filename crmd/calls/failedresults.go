// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// replyFencing delivers the result of a fencing request, which may have been made on behalf of a [failedCall].
func (b *Book) replyFencing(t step.Token, err error) {
	i := slices.IndexFunc(b.failed, func(f *failedCall) bool { return f.Token == t })
	if i < 0 {
		b.reply(t, err)
		return
	}
	f := b.failed[i]
	f.isAsking, f.failure, f.confirmed = false, err, f.confirmed || err == nil
	f.retryAt = b.Now.Mono + time.Duration(f.attempts)*attemptPause
}

// noteLateFencing accepts the fencing of a failed incarnation even if the result arrives after the node's next boot.
func (b *Book) noteLateFencing(e fencing.Event) {
	if e.State != fencing.StateSuccess || e.Action == "on" || e.BootID == "" {
		return
	}
	for _, f := range b.failed {
		if n := b.Peers.ByName(e.Target); n != nil && n.ID == f.Node && f.boot == e.BootID && b.Record(n).Outlived(f.boot) {
			f.confirmed = true
		}
	}
}
