// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"crypto/rand"
	"strconv"

	"github.com/quorate/quorate/crmd/step"
)

// newRequestNumberer returns a function that gives each CIB write a unique request ID, so that the write can be
// resent safely. The function also sets the flag HeldOnly on each write. With
// that flag, the CIB acknowledges the write as soon as the change is in memory, so slow disks do not delay the
// recovery of resources.
func newRequestNumberer() func(step.Action) step.Action {
	run, n := rand.Text(), 0
	return func(a step.Action) step.Action {
		n++
		id := run + "-" + strconv.Itoa(n)
		switch x := a.(type) {
		case step.Write:
			x.Req.ID, x.Req.HeldOnly = id, true
			return x
		case step.Attr:
			x.Up.ID = id
			return x
		}
		return a
	}
}
