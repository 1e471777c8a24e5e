// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package terse builds CIBs for tests from a compact notation. Each line describes one object. The
// children of a group, clone or bundle are indented below it:
//
//	quorum 0
//	option placement-strategy=balanced
//	defaults resource-stickiness=1
//	node n1 attr.rack=a util.cpu=4 transient.standby=true
//	node n2 offline
//	clone c meta.interleave=true
//	  primitive p meta.priority=5 op.monitor=10s
//	location ban p n1 -INFINITY
//	colocation with a b INFINITY rsc-role=Promoted
//	order after a b kind=Optional
//	ticket t p T loss-policy=fence
//	granted T true
//	ran n1 p monitor rc=1 interval=10s
//	xml constraints <rsc_location …/>
//
// A node is online by default. It can be marked "offline" (shut down cleanly), "lost" (unclean),
// "pending" or "unseen". A primitive uses ocf:pacemaker:Dummy unless its line names another agent.
// A "ran" line records a successful operation without parameters. The attributes "rc", "target",
// "status" and "op-digest" override those defaults.
package terse
