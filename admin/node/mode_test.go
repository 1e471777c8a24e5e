// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"testing"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
)

// In testCIB, the node alpha is in standby until it reboots.
const testCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources/><constraints/></configuration>
<status><node_state id="1" uname="alpha"><transient_attributes id="1"><instance_attributes id="s">
<nvpair id="t" name="standby" value="on"/></instance_attributes></transient_attributes></node_state>
<node_state id="2" uname="beta"/></status></cib>`

func TestLifetimeSelectsThePermanentAndTransientValues(t *testing.T) {
	for s, want := range map[Switch]string{
		{Standby, true, ""}:       "permanent=on alpha=",
		{Standby, true, Forever}:  "permanent=on alpha=",
		{Standby, true, Reboot}:   "permanent= alpha=on beta=on",
		{Standby, false, ""}:      "permanent=off alpha=",
		{Standby, false, Forever}: "permanent=off",
		{Standby, false, Reboot}:  "permanent= alpha=off beta=off",
		{Maintenance, true, ""}:   "permanent=true",
	} {
		root, err := document.Parse([]byte(testCIB))
		if err != nil {
			t.Fatal(err)
		}
		conf := config.New(root, nil)
		s.Configure(conf, "alpha", "beta")
		got := "permanent="
		for _, nv := range attrs.Find(conf.Root(), attrs.Place{Scope: attrs.ScopeNodes, NodeID: "2", Name: string(s.Mode)}) {
			got += document.Get(nv, "value")
		}
		for _, e := range s.Transient(root, "alpha", "beta") {
			got += " " + e.Node + "=" + e.Value
		}
		if got != want {
			t.Errorf("%+v: got %q, want %q", s, got, want)
		}
	}
}
