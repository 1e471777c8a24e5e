// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd"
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

// checkSelfFencing returns an error if a successful result answers a [failedCall], but relies on a reset that the
// target has not promised. Another attempt would have the same result, so the call makes none.
func (b *Book) checkSelfFencing(t step.Token, e fencing.Event) error {
	i := slices.IndexFunc(b.failed, func(f *failedCall) bool { return f.Token == t })
	if i < 0 || b.failed[i].FailedIn < b.selfFencingLimit(b.failed[i].Node, e) {
		return nil
	}
	b.failed[i].attempts = maxAttempts
	err := fmt.Errorf("%w: %s had no controller, so it may not have reset itself; switch it off, and run stonith_admin --confirm %[2]s",
		crmd.ErrFencing, e.Target)
	b.Log(step.Error, "the lock manager stays blocked", "why", err.Error())
	return err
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
