// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceconfig

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

const config = `<cib><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="batch-limit" value="5"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="n">
  <nvpair id="n1" name="rack" value="left"/><nvpair id="n2" name="standby" value="off"/>
</instance_attributes></node></nodes>
<resources>
  <template id="strip" class="stonith" type="fence_apc"/>
  <primitive id="a" template="strip"><instance_attributes id="ap"><nvpair id="ap1" name="plug" value="3"/></instance_attributes></primitive>
  <group id="g">
    <meta_attributes id="gm"><nvpair id="gm1" name="target-role" value="Started"/></meta_attributes>
    <primitive id="b" class="stonith" type="fence_ipmilan"><instance_attributes id-ref="shared"/></primitive>
  </group>
  <primitive id="web" class="ocf" provider="heartbeat" type="nginx">
    <instance_attributes id="shared"><nvpair id="s1" name="ip" value="192.0.2.1"/></instance_attributes>
  </primitive>
</resources>
<fencing-topology><fencing-level id="l" index="1" devices="a" target-attribute="rack" target-value="left"/></fencing-topology>
</configuration></cib>`

func parse(t *testing.T, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestPeersAreToldOnlyAboutCIBChangesThatAffectFencing(t *testing.T) {
	for _, tc := range []struct {
		old, new string
		want     bool
	}{
		{`value="3"`, `value="4"`, true},
		{"fence_apc", "fence_wti", true},
		{"Started", "Stopped", true},
		{"192.0.2.1", "192.0.2.2", true},
		{`devices="a"`, `devices="a,b"`, true},
		{`name="rack" value="left"`, `name="rack" value="right"`, true},
		{"</resources>", `</resources><rsc_defaults><meta_attributes id="d"/></rsc_defaults>`, true},
		{`value="off"`, `value="on"`, false},
		{`value="5"`, `value="6"`, false},
		{"nginx", "apache", false},
	} {
		var tracker Tracker
		if tracker.Observe(parse(t, config), cib.Version{Epoch: 1}) {
			t.Fatal("the first configuration was announced")
		}
		changed := parse(t, strings.Replace(config, tc.old, tc.new, 1))
		if got := tracker.Observe(changed, cib.Version{Epoch: 2}); got != tc.want {
			t.Errorf("after replacing %s with %s, Observe = %v, want %v", tc.old, tc.new, got, tc.want)
		}
	}
}

func TestNodeStopsWaitingForAFencingChangeThatArrivedOrWasLost(t *testing.T) {
	peer := messaging.MemberID{Node: 2, Client: 1}
	local, newer := cib.Version{Epoch: 4, NumUpdates: 9}, cib.Version{Epoch: 5}
	for title, end := range map[string]func(*Tracker){
		"the version arrives":     func(tr *Tracker) { tr.Observe(parse(t, config), newer) },
		"the sender leaves":       func(tr *Tracker) { tr.KeepOnly(nil) },
		"the sender loses it too": func(tr *Tracker) { tr.Announced(peer, cib.Version{Epoch: 4}, local) },
	} {
		var tracker Tracker
		tracker.Announced(peer, newer, local)
		tracker.KeepOnly([]messaging.MemberID{peer})
		if !tracker.ChangedAfter(local) || tracker.ChangedAfter(newer) {
			t.Fatal("the announcement was not recorded with its version")
		}
		end(&tracker)
		if tracker.ChangedAfter(local) {
			t.Errorf("the announcement still counts after %s", title)
		}
	}
}

func TestPeersAreToldWhenTheCIBVersionGoesBackward(t *testing.T) {
	var tracker Tracker
	tracker.Observe(parse(t, strings.Replace(config, "fence_apc", "fence_wti", 1)), cib.Version{Epoch: 8})
	tracker.Observe(parse(t, config), cib.Version{Epoch: 9})
	if !tracker.Observe(parse(t, config), cib.Version{Epoch: 7}) {
		t.Error("the other controllers would keep waiting for epoch 9")
	}
}
