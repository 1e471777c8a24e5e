// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that unusual parameter values reach the agent unchanged, and cause no restart when the daemons restart.
func TestUnusualParametersSurviveDaemonRestarts(t *testing.T) {
	c := newHookedCluster(t, "")
	c.write("hook-start-node3", 0o644, `printf '%s|' "$OCF_RESKEY_a" "$OCF_RESKEY_b" "$OCF_RESKEY_id" "$OCF_RESKEY_xmlns" >started`)
	c.write("hook-stop-node3", 0o644, `printf '%s|' "$OCF_RESKEY_a" "$OCF_RESKEY_b" "$OCF_RESKEY_id" "$OCF_RESKEY_xmlns" >stopped`)
	c.write("svc.xml", 0o644, `<configuration><resources><primitive id="svc" class="ocf" provider="test" type="hooked">
<instance_attributes id="p"><nvpair id="p1" name="a" value=" x&#10;y&#9;z&#13; "/><nvpair id="p2" name="b" value="é&amp;&lt;&quot;'"/>
<nvpair id="p3" name="id" value="1"/><nvpair id="p4" name="xmlns" value="2"/><nvpair id="p5" name="a:b c" value=""/></instance_attributes>
<operations><op id="m" name="monitor" interval="2s"/></operations></primitive></resources>
<constraints><rsc_location id="home" rsc="svc" node="node3" score="100"/></constraints></configuration>`)
	c.run(1, "cibadmin --modify --allow-create --scope configuration --xml-file "+c.path("svc.xml"))
	c.awaitService(3)
	for _, fault := range []string{"crash", "both crash", "restart"} {
		handoverFaults[fault](c)
		c.pause(4 * time.Second)
		c.awaitIdle(1)
	}
	if c.hasFile("stopped") {
		t.Fatalf("the service was restarted:\n%s", c.read("actions.log"))
	}
	c.run(1, "crm resource stop svc")
	c.awaitIdle(1)
	for _, file := range []string{"started", "stopped"} {
		if got, want := c.read(file), " x\ny\tz\r |é&<\"'|1|2|"; got != want {
			t.Errorf("%s with %q, want %q", file, got, want)
		}
	}
}
