// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// checkWebStopsBeforeDB checks the part of a trace that follows the given step. It returns a complaint if the
// demotion or stop of the resource "db" begins before the stop of the resource "web" has ended.
func checkWebStopsBeforeDB(trace, step string) string {
	_, later, _ := strings.Cut(trace, "STEP "+step)
	before, _, stopped := strings.Cut(later, "result of web stop")
	if !stopped {
		return "web was not stopped"
	}
	for _, action := range []string{"demote", "stop"} {
		if strings.Contains(before, "agent: "+action+" of db begins") {
			return fmt.Sprintf("the %s of db began before the stop of web had ended", action)
		}
	}
	return ""
}

// This test checks the order in which a node stops resources without a DC after their ticket was revoked under
// loss-policy=freeze. The prerequisite has been reloaded or refreshed, so its last operation is newer than the start
// of the dependent resource. In each control case, the ticket stays granted.
func TestNodeStopsFrozenResourcesInOrderWithoutDC(t *testing.T) {
	const revoke = "ticket revoke=1\n"
	const resources = `
resource name=db ticket=freeze
resource name=web after=db beside=1 stop=3s ticket=freeze
ticket
`
	for _, c := range []struct{ name, cluster, change, fault string }{
		{"reload and quorum loss", "cluster fencing=none", "set resource=db reload=1", "partition node=host:web for=60s"},
		{"refresh and quorum loss", "cluster fencing=none", "refresh resource=db", "partition node=host:web for=60s"},
		{"reload and storage fencing", "cluster\ndevice kind=fabric", "set resource=db reload=1", "fence node=host:web action=off"},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := variant{text: c.cluster + resources + c.change + "\n" + revoke + c.fault}
			keepsGuarantees(t, v.without(revoke), v, func(trace string) string { return checkWebStopsBeforeDB(trace, c.fault) })
		})
	}
}

// This test checks that a node without a DC demotes an instance whose promotion only a recurring monitor has seen.
// An administrator switches the roles by hand while the clone is unmanaged. The monitors have on-fail=ignore, so the
// cluster adopts the new roles and starts the dependent resource beside the promoted instance. That node then loses
// quorum. In the control case, the administrator refreshes the clone after the switch.
func TestNodeDemotesInstanceThatMonitorFoundPromotedWithoutDC(t *testing.T) {
	const fault = "partition node=host:web for=60s after=150s"
	for name, step := range map[string]string{"control": "refresh resource=db after=1s\n", "scenario": ""} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster fencing=none
resource name=db kind=promotable on-fail=ignore
resource name=web after=db beside=1 stop=3s
disable resource=web for=100s
unmanage resource=db for=90s
write after=2s
` + step + fault)
			if err != nil {
				t.Fatal(err)
			}
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			for switched := false; w.failure == nil && !w.finished; w.advance() {
				if !switched && strings.Contains(trace.String(), "STEP write") {
					switched = true
					switchRolesOfDB(w)
				}
			}
			if w.failure != nil {
				t.Error(w.failure)
			}
			if complaint := checkWebStopsBeforeDB(trace.String(), "partition"); complaint != "" {
				t.Error(complaint)
			}
			if _, later, _ := strings.Cut(trace.String(), "STEP partition"); !strings.Contains(
				strings.SplitN(later, "agent: stop of db begins", 2)[0], "agent: demote of db begins") {
				t.Error("the promoted instance was stopped without a demotion")
			}
		})
	}
}

// switchRolesOfDB demotes the promoted instance of the resource "db" and promotes another, as an administrator would
// do outside the cluster.
func switchRolesOfDB(w *world) {
	chosen := false
	for _, m := range w.nodes {
		s := m.services["db"]
		s.promoted = !s.promoted && !chosen
		chosen = chosen || s.promoted
	}
}
