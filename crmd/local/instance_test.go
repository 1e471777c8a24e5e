// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/lrmd"
)

const configWithRules = `<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
<instance_attributes id="there" score="2">
<rule id="on-node2" score="INFINITY"><expression id="is-node2" attribute="#uname" operation="eq" value="node2"/></rule>
<nvpair id="uri2" name="uri" value="uri2"/><nvpair id="extra" name="extra" value="2"/></instance_attributes>
<instance_attributes id="all" score="1"><nvpair id="uri1" name="uri" value="uri1"/><nvpair id="name" name="name" value="new"/>
</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`

func TestStopAfterAMigrationUsesItsParametersForTheTarget(t *testing.T) {
	l := nodeRunning(t, configWithRules)
	migration := lrmd.Op{
		Resource: "vm", Agent: lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "VirtualDomain"}, Action: "migrate_to",
		Params: map[string]string{"name": "old", "uri": "uri2", "extra": "2"},
	}
	l.history.ExpectArrival(l.asSeenFromTarget(migration, "node2"))
	stop := lrmd.Op{Resource: "vm", Agent: migration.Agent, Action: "stop", Params: map[string]string{"name": "new", "uri": "uri1"}}
	if got, want := l.addressInstance(stop).Params, map[string]string{"name": "old", "uri": "uri1"}; !maps.Equal(got, want) {
		t.Errorf("got the parameters %v, want %v", got, want)
	}
}
