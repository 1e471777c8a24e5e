// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a resource is recovered if its migrate_from action is still pending or has failed. The source
// node has already stopped the resource at that point. However, the target node's history entry for migrate_from still
// refers to the migrate_to action on the source node. The cluster must be able to recover the resource by using only
// the target node's history.
func TestResourceIsRecoveredAfterUnfinishedMigrateFrom(t *testing.T) {
	const cluster = "cluster nodes=4\nresource name=vm kind=vm migrate_from=10s stop=5s\nmove resource=vm to=node1\n"
	for visit, earlier := range map[string]string{
		"first":  "",
		"second": "move resource=vm to=node2\nmove resource=vm to=node3\n",
	} {
		for state, move := range map[string]struct{ before, moment string }{
			"pending":   {"", "migrate_from"},
			"failed":    {"fail-action resource=vm action=migrate_from how=error\n", "stop"},
			"timed out": {"fail-action resource=vm action=migrate_from how=timeout\n", "stop"},
		} {
			for _, step := range []string{
				"write", "refresh", "cleanup resource=vm node=node2", "move resource=vm to=node4", "disable resource=vm for=20s",
				"kill node=dc daemon=crmd", "kill node=node2 daemon=crmd", "kill node=node2 daemon=lrmd",
				"power-off node=node2", "shutdown node=node2", "partition node=node2 for=1m", "maintenance for=30s",
			} {
				t.Run(visit+"/"+state+"/"+step, func(t *testing.T) {
					for _, delay := range []string{"1s", "6s"} {
						text := cluster + earlier + move.before + "move resource=vm to=node2\n" + step + " on=" + move.moment + " after=" + delay
						if _, failure := (variant{text: text}).play(t, 0); failure != nil {
							t.Errorf("after %s: %v", delay, failure)
						}
					}
				})
			}
		}
	}
}
