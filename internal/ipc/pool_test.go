// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import "testing"

func TestPooledBuffersHaveRequestedLength(t *testing.T) {
	var p bufferPool
	for _, n := range []int{0, 1, 511, 512, 513, 4096, 70_000, 1 << 20, 1 << 21, 1<<21 + 1, 5 << 20} {
		for range 2 { // the second buffer may be a reused one
			b := p.Get(n)
			if len(*b) != n || n > 0 && n <= 1<<maxShift && cap(*b) >= 2*max(n, 1<<minShift) {
				t.Errorf("requested %d bytes, got length %d and capacity %d", n, len(*b), cap(*b))
			}
			*b = (*b)[:n/2] // gRPC may return a shortened slice
			p.Put(b)
		}
	}
	odd := make([]byte, 1000)
	p.Put(&odd)
	if b := p.Get(600); cap(*b) != 1024 {
		t.Errorf("the pool returned a buffer of capacity %d", cap(*b))
	}
}
