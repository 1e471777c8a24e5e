// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

const discoveryConfig = `<cib><configuration><crm_config><cluster_property_set id="o">%s</cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources>
<template id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>
<primitive id="plain" template="dummy"/><primitive id="banned" template="dummy"/>
<primitive id="never" template="dummy"/><primitive id="elsewhere" template="dummy"/>
<group id="g"><primitive id="first" template="dummy"/><primitive id="second" template="dummy"/></group>
<clone id="c"><primitive id="anonymous" template="dummy"/></clone>
<clone id="u"><meta_attributes id="um"><nvpair id="um1" name="globally-unique" value="true"/></meta_attributes>
  <primitive id="unique" template="dummy"/></clone>
<bundle id="b"><podman image="i" replicas="2"/></bundle>
</resources><constraints>
<rsc_location id="l1" rsc="banned" node="node1" score="-INFINITY"/>
<rsc_location id="l2" rsc="never" node="node1" score="-INFINITY" resource-discovery="never"/>
<rsc_location id="l3" rsc="elsewhere" node="node2" score="1" resource-discovery="exclusive"/>
<rsc_order id="o1" first="elsewhere" then="g"/><rsc_order id="o2" first="banned" then="c"/><rsc_order id="o3" first="c" then="plain"/>
</constraints></configuration><status><node_state id="1" uname="node1"><transient_attributes id="1">
<instance_attributes id="s"><nvpair id="s1" name="shutdown" value="1600000000"/></instance_attributes>
</transient_attributes></node_state></status></cib>`

func TestResourcesWithDisabledProbesAreListed(t *testing.T) {
	ids := []string{"never", "elsewhere", "plain", "banned", "first", "second", "anonymous", "unique:1", "b-podman-1"}
	for option, want := range map[string][]string{
		``: ids[:2],
		`<nvpair id="x" name="maintenance-mode" value="true"/>`:       ids[:2],
		`<nvpair id="x" name="symmetric-cluster" value="false"/>`:     ids[:2],
		`<nvpair id="x" name="enable-startup-probes" value="false"/>`: ids,
	} {
		cib, err := document.Parse(fmt.Appendf(nil, discoveryConfig, option))
		if err != nil {
			t.Fatal(err)
		}
		if got := NeverProbed(cib, Node{UUID: "1", Name: "node1"}, "", ids, time.Unix(1600000000, 0)); !slices.Equal(got, want) {
			t.Errorf("with the option %q: got %q, want %q", option, got, want)
		}
	}
}

func TestResourcesWithDisabledProbesAreListedForRemoteNode(t *testing.T) {
	config := strings.NewReplacer(`node="node1"`, `node="far"`,
		"</resources>", `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources>`).Replace(discoveryConfig)
	cib, err := document.Parse(fmt.Appendf(nil, config, ""))
	if err != nil {
		t.Fatal(err)
	}
	ids := []string{"never", "elsewhere", "plain", "banned", "first", "second", "anonymous", "unique:1"}
	host := Node{UUID: "1", Name: "node1"}
	if got := NeverProbed(cib, host, "far", ids, time.Unix(1600000000, 0)); len(got) > 0 {
		t.Errorf("without a connection: got %q, want nothing", got)
	}
	host.Active = []Resource{{ID: "far", Agent: lrmd.Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"}}}
	if got := NeverProbed(cib, host, "far", ids, time.Unix(1600000000, 0)); !slices.Equal(got, ids[:2]) {
		t.Errorf("got %q, want %q", got, ids[:2])
	}
}
