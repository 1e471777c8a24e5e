// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// Two connections name each other as their container. The scheduler must still finish when a node turns red.
func TestHealthIsAppliedToConnectionsThatContainEachOther(t *testing.T) {
	const config = `option node-health-strategy=migrate-on-red
primitive a ocf:pacemaker:remote meta.container=b
primitive b ocf:pacemaker:remote meta.container=a`
	for _, color := range []string{"green", "red"} {
		t.Run(color, func(t *testing.T) { scheduleOnTwoNodes(t, "transient.#health-disk="+color, config) })
	}
}
