// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/transition/graph"
)

// When a node stops an instance of a globally unique clone, it must pass the instance number to the agent. For
// example, IPaddr2 computes the instance's address from that number. Without the number, the stop would succeed and
// leave the address in place.
func TestStopOfUniqueClonePassesInstanceNumber(t *testing.T) {
	const config = `<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes/>
<resources>%s</resources><constraints/></configuration></cib>`
	const ip = `<primitive id="ip" class="ocf" provider="pacemaker" type="Dummy"/>`
	const meta = `<meta_attributes id="m"><nvpair id="m1" name="globally-unique" value="true"/>
<nvpair id="m2" name="clone-max" value="%d"/></meta_attributes>`
	for name, resources := range map[string]string{
		"unchanged":        `<clone id="c">` + fmt.Sprintf(meta, 3) + ip + `</clone>`,
		"fewer instances":  `<clone id="c">` + fmt.Sprintf(meta, 2) + ip + `</clone>`,
		"deleted":          "",
		"no longer unique": `<clone id="c">` + ip + `</clone>`,
		"no longer cloned": ip,
	} {
		l := nodeRunning(t, fmt.Sprintf(config, resources), "ip:2")
		l.Now.Wall = time.Unix(1600000000, 0)
		l.QuorumLost()
		ops, names := runOperations(l, "")
		if len(ops) != 1 || names[0] != "stop ip:2" {
			t.Errorf("%s: ran %q, want the stop of ip:2", name, names)
			continue
		}
		if p := ops[0].Params; p["CRM_meta_clone"] != "2" || p["CRM_meta_globally_unique"] != "true" {
			t.Errorf("%s: the stop has the parameters %v", name, p)
		}
	}
}

// This test checks that a stop uses the name under which a clone instance is running. After globally-unique is
// turned off, the scheduler refers to the running instance "ip:2" by the ID "ip", and passes "ip:2" only as the
// long ID. The node must then stop "ip:2". If no instance is running under the long ID, the node must stop "ip".
func TestFormerlyUniqueInstanceStopsUnderItsOldID(t *testing.T) {
	for running, want := range map[string]string{"ip:2": "ip:2", "ip": "ip", "ip:1": "ip"} {
		l := joinedNode(t, orderedConfig, running)
		deliverOrder(l, &wire.Invoke{To: l.Cfg.Self, Key: stopOfFS.UserData, Action: graph.Action{
			Kind: graph.RscOp, Operation: "stop", OnNode: l.name,
			Primitive: &graph.Primitive{ID: "ip", LongID: "ip:2", Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
		}})
		if got := takeRequests(l)[0].Op.Resource; got != want {
			t.Errorf("%s runs, and the stop goes to %s instead of %s", running, got, want)
		}
	}
}
