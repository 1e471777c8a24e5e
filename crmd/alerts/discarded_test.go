// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test uses an alert that selects only node events. The alert must also be triggered when the cluster discards a
// configuration. When partitions merge, the cluster can discard one partition's configuration, and reports the loss as
// an attribute event. No other attribute event may trigger the alert.
func TestDiscardedConfigurationTriggersAlerts(t *testing.T) {
	c := Config{{id: "a", kinds: map[Kind]bool{Node: true}}}
	for name, want := range map[string]int{cib.AttrDiscarded: 1, "other": 0} {
		if calls := c.Calls(AttributeEvent("node1", 1, name, "1 0.5"), time.Time{}, 1); len(calls) != want {
			t.Errorf("%s: %d calls, want %d", name, len(calls), want)
		}
	}
}
