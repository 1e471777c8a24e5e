// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd"
)

// NeedsQuorum reports whether a manual fencing requires quorum. A partition without quorum uses its own copy of the
// configuration. It could switch an outlet that the majority has since corrected, and report success. The exception is a
// cluster that itself fences without quorum.
func NeedsQuorum(root *etree.Element, now time.Time) bool {
	return options.Read(root, now).Text("no-quorum-policy") != "ignore"
}

// IsRecent reports whether an action has succeeded within the tolerance, and is still in effect. The history holds the
// events of one node, newest first.
func IsRecent(history []crmd.FenceEvent, action string, now time.Time, tolerance time.Duration) bool {
	for _, e := range history {
		switch {
		case e.State != "success":
		case e.Action == action:
			// The timestamp comes from the DC's clock. If it is in the future, the event's real age is unknown.
			age := now.Sub(e.Completed)
			return age >= 0 && age < tolerance
		case action != "reboot" || e.Action == "on":
			return false // This event might have undone the effect of an earlier one.
		}
	}
	return false
}
