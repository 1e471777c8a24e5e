// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import "time"

// These constants limit the CPU time that a process may use with real-time priority.
const (
	// shareDivisor allows the process a quarter of one CPU indefinitely.
	shareDivisor = 4
	// maxBurst is how much CPU time the process may use beyond that share.
	maxBurst = 500 * time.Millisecond
	// maxExcess limits how long one burst on many CPUs can suspend the priority.
	maxExcess = time.Second
)

// A budget decides whether a process may have real-time priority, given the CPU time that it uses.
// Time that is used without the priority does not count. Even a process that is always busy
// therefore regains the priority regularly.
type budget struct {
	excess    time.Duration // CPU time that was used beyond the share
	exhausted bool
}

// charge records the CPU time that was used in the elapsed period, and reports whether the process
// may have real-time priority in the next period.
func (b *budget) charge(used, elapsed time.Duration) bool {
	if b.exhausted {
		used = 0
	}
	b.excess = min(max(b.excess+used-elapsed/shareDivisor, 0), maxExcess)
	b.exhausted = b.excess > maxBurst || b.exhausted && b.excess > 0
	return !b.exhausted
}
