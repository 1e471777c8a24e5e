// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"crypto/rand"
	"strconv"

	"github.com/quorate/quorate/crmd/step"
)

// newRequestNumberer returns a function that gives each CIB write a unique request ID, so that the write can be resent
// safely. Unless a write must be durable, the function also sets its HeldOnly flag. The CIB then acknowledges the write
// from memory, so recovery does not wait for a disk.
func newRequestNumberer() func(step.Action) step.Action {
	run, n := rand.Text(), 0
	return func(a step.Action) step.Action {
		n++
		id := run + "-" + strconv.Itoa(n)
		switch x := a.(type) {
		case step.Write:
			x.Req.ID, x.Req.HeldOnly = id, !x.Durable
			return x
		case step.Attr:
			x.Up.ID = id
			return x
		}
		return a
	}
}
