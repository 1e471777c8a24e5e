// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
)

const deviceCIB = `<cib validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources>%s</resources><constraints>%s</constraints><tags>%s</tags></configuration><status/></cib>`

func parseDeviceCIB(t *testing.T, resources, constraints, tags string) *etree.Element {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, deviceCIB, resources, constraints, tags))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// compareWithWholeCIB fails the test if FenceDevices differs from the devices of the whole CIB. It returns the devices.
func compareWithWholeCIB(t *testing.T, root *etree.Element, on string) []FenceDevice {
	t.Helper()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	before := document.Digest(root)
	want, wantErr := readFenceDevices(root, now, on)
	got, err := FenceDevices(root, now, on)
	if diff := cmp.Diff(want, got); diff != "" || (err == nil) != (wantErr == nil) {
		t.Errorf("got error %v, want %v; devices (-want +got):\n%s", err, wantErr, diff)
	}
	if document.Digest(root) != before {
		t.Error("the CIB was modified")
	}
	return got
}

func TestFenceDevicesFollowReferencesToOtherResources(t *testing.T) {
	const (
		device = `<primitive id="dev" class="stonith" type="fence_a"/>`
		web    = `<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`
		ban    = `<rule id="ban" score="-INFINITY"><expression id="e" attribute="#uname" operation="eq" value="node2"/></rule>`
		pair   = `<resource_set id="set"><resource_ref id="web"/><resource_ref id="dev"/></resource_set>`
	)
	for _, c := range []struct{ name, resources, constraints, tags, banned string }{
		{"set", device + web, `<rsc_location id="l" node="node2" score="-INFINITY">` + pair + `</rsc_location>`, "", "node2"},
		{
			"tag", device + web, `<rsc_location id="l" rsc="both" node="node2" score="-INFINITY"/>`,
			`<tag id="both"><obj_ref id="web"/><obj_ref id="dev"/></tag>`, "node2",
		},
		{
			"rule of another location", device + web,
			`<rsc_location id="l1" rsc="web">` + ban + `</rsc_location><rsc_location id="l2" rsc="dev"><rule id-ref="ban"/></rsc_location>`, "", "node2",
		},
		{
			"set of an order", device + web,
			`<rsc_order id="o">` + pair + `</rsc_order><rsc_location id="l" node="node2" score="-INFINITY"><resource_set id-ref="set"/></rsc_location>`, "", "node2",
		},
		{
			"template", `<template id="t" class="stonith" type="fence_a"/><primitive id="dev" template="t"/>` + web,
			`<rsc_location id="l" rsc="t" node="node2" score="-INFINITY"/>`, "", "node2",
		},
		{
			"group with another resource", `<group id="g">` + web + device + `</group>`,
			`<rsc_location id="l" rsc="g" node="node2" score="-INFINITY"/>`, "", "node2",
		},
		{
			"remote node", device + `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`,
			`<rsc_location id="l" rsc="dev" node="far" score="-INFINITY"/>`, "", "far",
		},
		{
			"guest node", device + `<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">` +
				`<meta_attributes id="m"><nvpair id="n" name="remote-node" value="guest"/></meta_attributes></primitive>`,
			`<rsc_location id="l" rsc="dev" node="guest" score="-INFINITY"/>`, "", "guest",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := compareWithWholeCIB(t, parseDeviceCIB(t, c.resources, c.constraints, c.tags), "node1")
			if len(got) != 1 || !got[0].Banned[c.banned] {
				t.Errorf("got %+v, want one device that is banned from %s", got, c.banned)
			}
		})
	}
}

func TestFenceDeviceUsesParametersOfAnotherResource(t *testing.T) {
	root := parseDeviceCIB(t, `<primitive id="dev" class="stonith" type="fence_a"><instance_attributes id-ref="shared"/></primitive>
<primitive id="web" class="ocf" provider="heartbeat" type="apache">
<instance_attributes id="shared"><nvpair id="ip" name="ip" value="192.0.2.1"/></instance_attributes></primitive>`, "", "")
	if got := compareWithWholeCIB(t, root, "node1"); len(got) != 1 || got[0].Params["ip"] != "192.0.2.1" {
		t.Errorf("got %+v, want one device with the shared address", got)
	}
}

func TestFenceDevicesDoNotUnpackUnrelatedResources(t *testing.T) {
	allocations := func(count int) float64 {
		var resources, constraints strings.Builder
		resources.WriteString(`<primitive id="dev" class="stonith" type="fence_a"/>`)
		for i := range count {
			fmt.Fprintf(&resources, `<primitive id="r%d" class="ocf" provider="heartbeat" type="Dummy"/>`, i)
			fmt.Fprintf(&constraints, `<rsc_location id="l%[1]d" rsc="r%[1]d" node="node1" score="1"/>`, i)
		}
		root := parseDeviceCIB(t, resources.String(), constraints.String(), "")
		return testing.AllocsPerRun(1, func() {
			if list, err := FenceDevices(root, time.Time{}, ""); err != nil || len(list) != 1 {
				t.Errorf("got %+v and error %v, want one device", list, err)
			}
		})
	}
	if few, many := allocations(1), allocations(1000); many > few+100 {
		t.Errorf("%v allocations with 1,000 other resources, and %v with one", many, few)
	}
}

// This test turns some resources of each corpus case into fence devices, one at a time.
func TestFenceDevicesOfCorpusMatchThoseOfWholeCIB(t *testing.T) {
	tier.RequireFull(t)
	paths, err := filepath.Glob(filepath.Join(tier.Corpus(t, "scheduler"), "xml", "*.xml"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no corpus cases: %v", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			root, err := document.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			on := document.Get(document.Child(document.Section(root, "nodes"), "node"), "uname")
			compareWithWholeCIB(t, root, on)
			primitives := slices.Collect(document.All(document.Section(root, "resources"), "primitive"))
			for i := 0; i < len(primitives); i += len(primitives)/4 + 1 {
				original := slices.Clone(primitives[i].Attr)
				document.Set(primitives[i], "class", "stonith")
				compareWithWholeCIB(t, root, on)
				primitives[i].Attr = original
			}
		})
	}
}
