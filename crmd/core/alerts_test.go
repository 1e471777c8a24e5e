// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks which nodes send each kind of alert. Every node sends alerts for membership changes and for
// fencing. An alert for a resource operation is sent by the node that ran the operation. An alert for an attribute
// change is sent by the DC.
func TestAlertsAreSentForClusterEvents(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2500, fencedConfig())
	c.configure("configuration", `<configuration><alerts><alert id="a" path="/a"/><alert id="b" path="/b"><select><select_attributes><attribute id="b1" name="load"/></select_attributes></select></alert></alerts></configuration>`)
	c.sentAlerts = nil
	dc := c.dc().name
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: "node1", Name: "load", Value: "3"})
	})
	c.runFor(time.Second)
	if want := []string{dc + " attribute node1   load"}; !slices.Equal(c.sentAlerts, want) {
		t.Errorf("alerts for an attribute: %q, want %q", c.sentAlerts, want)
	}
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: "node1", Name: "load", Delete: true})
	})
	if c.runFor(time.Second); len(c.sentAlerts) != 2 || c.sentAlerts[1] != c.sentAlerts[0] {
		t.Errorf("alerts for an attribute and its deletion: %q", c.sentAlerts)
	}
	c.sentAlerts = nil
	victim := c.nodes[(c.dc().i+1)%3]
	c.crash(victim.i)
	c.waitFor("recovery", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
	count := map[string]int{}
	for _, line := range c.sentAlerts {
		f := strings.Split(line, " ")
		if count[f[1]]++; f[1] == "resource" && f[0] != f[2] {
			t.Errorf("%s reports an operation on %s", f[0], f[2])
		}
		if f[0] == victim.name || (f[1] == "node" || f[1] == "fencing") && f[2] != victim.name || f[1] == "fencing" && !slices.Contains(f, "st_notify_fence") {
			t.Errorf("%q: %s died", line, victim.name)
		}
	}
	if count["node"] != 2 || count["fencing"] != 2 || count["resource"] == 0 || count["attribute"] > 0 {
		t.Errorf("two nodes sent alerts for %v\n%s", count, strings.Join(c.sentAlerts, "\n"))
	}
}
