// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"iter"
	"maps"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// Release deletes the history of all resources. The resources that may still be active are then listed in the
// Strays field of [lrmd.Snapshot].
func (c *Core) Release(now time.Duration) []Output { return c.Forget(now, "") }

// Disown deletes a resource's history, ends its holds and marks its [lrmd.Instance] as disowned.
func (c *Core) Disown(now time.Duration, name string) []Output {
	c.forget(now, name)
	c.instances.Disown(name)
	c.changeHolds(name, func() { c.holds.Disown(name) })
	delete(c.unpromoted, name)
	c.emit(Save{Change{Disowned: name}})
	c.dispatch(now)
	return c.takeOutputs()
}

// Instances returns the resources that may be active, including the disowned ones, in no particular order.
func (c *Core) Instances() iter.Seq[lrmd.Instance] { return maps.Values(c.instances) }
