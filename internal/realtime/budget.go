// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import "time"

// These constants limit the CPU time that a process may use with real-time priority.
const (
	// shareDivisor defines the share of CPU time that the process may use indefinitely, which is a quarter of one
	// CPU.
	shareDivisor = 4
	// maxBurst is how much CPU time the process may use beyond its share before it loses real-time priority.
	maxBurst = 500 * time.Millisecond
	// maxExcess is the upper limit of budget.excess, which counts the CPU time that the process has used beyond its
	// share. Without the limit, one burst of work on many CPUs could build up a large excess, and the process would
	// stay at normal priority for a long time.
	maxExcess = time.Second
)

// A budget decides whether a process may have real-time priority, given the CPU time that the process uses. CPU
// time that is used at normal priority is not charged to the budget. Even a process that is always busy therefore
// regains real-time priority regularly.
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
