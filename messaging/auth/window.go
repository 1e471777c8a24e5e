// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

// windowBits is the size of the replay window. A packet is rejected if its counter is too far below the highest counter
// seen to fit in the window.
const windowBits = 4096

const windowWords = windowBits/64 + 1

// A window records which recent counter values have been seen. The zero value is empty.
// Counters start at 1.
type window struct {
	top   uint64
	floor uint64 // packets with this counter or a lower one are rejected
	bits  [windowWords]uint64
}

// rejectEarlier rejects all counters up to the highest one seen so far.
func (w *window) rejectEarlier() { w.floor = w.top }

// isFresh reports whether packet counter n is new and recent enough for the replay window.
func (w *window) isFresh(n uint64) bool {
	switch {
	case n == 0 || n <= w.floor:
		return false
	case n > w.top:
		return true
	case w.top-n >= windowBits:
		return false
	}
	return w.bits[n/64%windowWords]&(1<<(n%64)) == 0
}

// mark records packet counter n as seen. The caller must have checked n with isFresh.
func (w *window) mark(n uint64) {
	if n > w.top {
		from, to := w.top/64, n/64
		if to-from > windowWords {
			from = to - windowWords
		}
		for i := from + 1; i <= to; i++ {
			w.bits[i%windowWords] = 0
		}
		w.top = n
	}
	w.bits[n/64%windowWords] |= 1 << (n % 64)
}
