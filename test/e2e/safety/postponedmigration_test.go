// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a postponed live migration does not disturb the DC. The migration is
// postponed because its source node is about to be fenced. In the meantime, the DC must still
// recover another service, and must not run the scheduler in a loop. In the control case, no
// migration is requested.
func TestPostponedMigrationDoesNotCauseSchedulerLoop(t *testing.T) {
	const (
		other = "primitive other ocf:test:traced op monitor interval=1s\nlocation there other 100: node1\n"
		fence = "|crm resource param disk set pcmk_delay_base 18s|idle" +
			"|sh QUORATE_ROOT=$PWD/node2 quorate stonith_admin --fence node3 >client.log 2>&1 &|sleep 1"
		move     = "|load location away svc 500: node1"
		recovery = "|sleep 2|sh rm up.other.node1|sleep 8|copies 1 up.other.*|file up.svc.node[12]" +
			"|sh n=$(grep -rh --include='*.log' 'postponing an action' . > postponed; wc -l <postponed); echo postponed $n times; [ $n -lt 20 ]"
	)
	runLateMigrationCases(t, map[string]string{
		"control":   other + waitingService("node3", "timeout=60s") + fence + recovery,
		"migration": other + waitingService("node3", "timeout=60s") + fence + move + recovery,
	})
}
