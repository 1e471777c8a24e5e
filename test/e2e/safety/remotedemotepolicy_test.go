// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that no-quorum-policy=demote demotes an instance on a remote node when quorum is lost.
func TestQuorumLossDemotesInstanceOnRemoteNode(t *testing.T) {
	script := func(policy, node string) string {
		return "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=6s\n" +
			"location holder node4 100: node2\n" + tracedDatabase + "clone dbs db meta promotable=true notify=true\n" +
			"location top dbs role=Promoted 200: " + node + "\nproperty no-quorum-policy=" + policy +
			"|file top.db." + node + "|stop 1|stop 3|event demote db " + node + "|sleep 5"
	}
	runWalkCases(t, map[string]string{"member": script("demote", "node2"), "remote": script("demote", "node4"), "stop policy": script("stop", "node4")})
}

// This test checks the order of actions after a ticket is revoked. A clone is promoted on a remote node, and the
// promoted role needs the ticket. The connection to that node has a prerequisite resource, which needs the ticket too.
// The instance on the remote node must be demoted and stopped before the prerequisite stops.
func TestRevokedTicketDemotesInstanceOnRemoteNode(t *testing.T) {
	script := func(policy string) string {
		return tracedRemote + "|crm_ticket -t site --grant --force|load " + tracedDatabase +
			"primitive base ocf:test:traced params serves=up.db\nlocation basehome base rule -inf: #kind ne cluster\n" +
			"clone dbs db meta promotable=true clone-max=1\nlocation far dbs 200: node4\norder link Mandatory: base node4\n" +
			"location only dbs rule -inf: #kind eq cluster\n" +
			"rsc_ticket k1 site: base loss-policy=stop\nrsc_ticket k2 site: dbs:Promoted loss-policy=" + policy +
			"|file top.db.node4|idle|crm_ticket -t site --revoke --force|event demote db node4|event stop base"
	}
	runWalkCases(t, map[string]string{"stop": script("stop"), "demote": script("demote")})
}

// This test checks that an instance on a remote node is stopped when quorum is lost under the
// default no-quorum-policy. At that time, the instance is already waiting to be demoted.
func TestQuorumLossStopsRemoteInstanceThatAwaitsDemotion(t *testing.T) {
	script := func(node string) string {
		return "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=6s\n" +
			"location holder node4 100: node2\n" + tracedDatabase + "clone dbs db meta promotable=true\n" +
			"primitive lead ocf:test:traced\norder led Mandatory: dbs:promote lead:start\nlocation l lead inf: node2\n" +
			"location top dbs role=Promoted 200: " + node + "|file top.db." + node + "|stop 1|sh echo 14 >slow.stop.lead" +
			"|load location top dbs role=Promoted -inf: " + node + "|event stop lead node2 begins|off 3|event demote db " + node
	}
	runWalkCases(t, map[string]string{"member": script("node2"), "remote": script("node4")})
}

// This test moves the promoted role away from a remote node while the node's connection restarts or moves.
func TestRemoteInstanceIsDemotedWhileConnectionRestartsOrMoves(t *testing.T) {
	const config = tracedRemote + tracedDatabase + "clone dbs db meta promotable=true\nlocation top dbs role=Promoted 200: node4\n" +
		"primitive base ocf:test:traced op monitor interval=2s\nlocation basehome base 50: node2\norder link Mandatory: base node4\n"
	const demotes, done = "|file top.db.node4|load location top dbs role=Promoted -inf: node4\n", "|file top.db.node[123]|idle|calm"
	runWalkCases(t, map[string]string{
		"restart": config + demotes + "location basehome base 50: node1" + done,
		"ban":     config + demotes + "location basehome base rule -inf: defined #uname" + done,
	})
}
