// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

func entryOfFarWith(attr string) string {
	return `xml nodes <node id="far" uname="far" type="remote"><instance_attributes id="a">` +
		`<nvpair id="a0" name="remote-in-use" value="true"/>` +
		`<nvpair id="a1" name="` + attr + `" value="true"/></instance_attributes></node>` + "\n"
}

// This test checks that an unprobed remote node is not fenced while it is in maintenance. Instead, the resources
// that might be running on that node must not start elsewhere.
func TestStartsAreBlockedByUnprobedRemoteNodeInMaintenance(t *testing.T) {
	const connection = "primitive far ocf:pacemaker:remote"
	const services = `primitive plain
primitive banned
location l1 banned far -INFINITY
primitive unprobed
location l2 unprobed far 10 resource-discovery=never
primitive local
location l3 local far -INFINITY resource-discovery=never
location l4 local n1 100
bundle b podman.image=i
clone c meta.promotable=true
  primitive db
location l5 c n1 100 role=Promoted
`
	inMaintenance := entryOfFarWith("maintenance")
	for name, config := range map[string]string{
		"unreachable":               inMaintenance + connection + "\nran n1 far start rc=1\nran n2 far start rc=1",
		"one failed attempt":        inMaintenance + connection + "\nran n1 far start rc=1",
		"disabled":                  inMaintenance + connection + " meta.target-role=Stopped",
		"deleted":                   inMaintenance,
		"connection in maintenance": entryOfFar + connection + " meta.maintenance=true",
		"unmanaged connection":      entryOfFar + connection + " meta.is-managed=false",
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", services+config)
			for _, action := range []string{"stonith-far", "plain_start", "banned_start", "unprobed_start", "b-podman-0_start"} {
				w.checkAbsent(t, action)
			}
			for action := range w {
				if strings.HasPrefix(action, "db") && strings.Contains(action, "_promote_") {
					t.Errorf("the graph contains %s", action)
				}
			}
			w.checkOrder(t, "local_monitor_0@n1", "local_start_0@n1")
		})
	}
}

func TestDeletedRemoteNodeIsFencedOnlyIfUsed(t *testing.T) {
	const service = "primitive p\nlocation home p n1 100\n"
	scheduleOnTwoNodes(t, "", service+entryOfFarWith("other")).checkOrder(t, fencingOfFar, "p_start_0@n1")
	scheduleOnTwoNodes(t, "", service+entryOfFar).checkAbsent(t, "stonith-far")
	scheduleOnTwoNodes(t, "", service+entryOfFarWith("other")+"option startup-fencing=false").checkAbsent(t, "stonith-far")
}

func TestUnprobedResourceWaitsForRemoteNodeAfterColdStart(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
primitive p
location home p n1 100
location l1 p far 10 resource-discovery=never
primitive local
location l2 local far -INFINITY resource-discovery=never
location l3 local n1 100
location l4 far n1 100
`
	w := scheduleOnTwoNodes(t, "", entryOfFar+config)
	w.checkAbsent(t, "p_start")
	w.checkOrder(t, "local_monitor_0@n1", "local_start_0@n1")
	const failedPrerequisite = "primitive net\norder o net far\nran n1 net start rc=6\n"
	scheduleOnTwoNodes(t, "", entryOfFar+config+failedPrerequisite).checkAbsent(t, "p_start")
	for _, constraint := range []string{"", "colocation c far p INFINITY", "order o p far", "order o p far kind=Optional"} {
		scheduleOnTwoNodes(t, "", entryOfFar+config+constraint).checkOrder(t, "far_monitor_0@n1", "far_start_0@n1")
	}
}

func TestStartWaitsForARemoteNodeIfTheBanDependsOnItsAttributes(t *testing.T) {
	config := func(expression string) string {
		return entryOfFar + `primitive far ocf:pacemaker:remote
primitive p
location home p n1 100
xml constraints <rsc_location id="l" rsc="p" resource-discovery="never"><rule id="r" score="-INFINITY">` +
			`<expression id="e" attribute="#kind" operation="eq" value="remote"/>` + expression + "</rule></rsc_location>\n"
	}
	scheduleOnTwoNodes(t, "", config("")).checkOrder(t, "p_monitor_0@n1", "p_start_0@n1")
	scheduleOnTwoNodes(t, "", config(`<expression id="e2" attribute="ready" operation="not_defined"/>`)).checkAbsent(t, "p_start")
}

func TestFailureOfRemoteConnectionCannotBeIgnored(t *testing.T) {
	const config = `xml resources <primitive id="far" class="ocf" provider="pacemaker" type="remote">` +
		`<operations><op id="m" name="monitor" interval="30s" on-fail="ignore"/></operations></primitive>
location home far n1 100
`
	w := scheduleOnTwoNodes(t, "", config+runningRemote+"ran n1 far monitor interval=30s rc=1")
	w.checkOrder(t, "far_stop_0@n1", "far_start_0@n1")
}

func TestUnprobedResourceWaitsForGuestWithoutHistory(t *testing.T) {
	const config = "primitive vm meta.remote-node=g\nprimitive p\nlocation home p n1 100\nlocation l p g 10 resource-discovery=never\n"
	scheduleOnTwoNodes(t, "", config).checkOrder(t, "vm_monitor_0@n1", "p_start_0@n1")
	scheduleOnTwoNodes(t, "", config+"ran n1 vm start").checkAbsent(t, "p_start")
}

func TestPromotionWaitsForARemoteConnectionUnlessThatWouldDeadlock(t *testing.T) {
	const config = entryOfFar + `primitive far ocf:pacemaker:remote
clone c meta.promotable=true
  primitive db
location lead c n1 100 role=Promoted
xml constraints <rsc_location id="l" rsc="c" resource-discovery="never"><rule id="r" score="-INFINITY">` +
		`<expression id="e" attribute="#kind" operation="eq" value="remote"/>` +
		`<expression id="e2" attribute="ready" operation="not_defined"/></rule></rsc_location>
`
	const address = "primitive net\nlocation local net far -INFINITY\ncolocation near far net INFINITY\n"
	afterAnyPromotion := func(then string) string {
		return address + `primitive app
colocation beside far c INFINITY
xml constraints <rsc_order id="o"><resource_set id="s1" action="promote" require-all="false" sequential="false"><resource_ref id="c"/>` +
			`</resource_set><resource_set id="s2" action="start"><resource_ref id="` + then + `"/></resource_set></rsc_order>`
	}
	for constraints, want := range map[string]bool{
		afterAnyPromotion("app"):                                         false,
		afterAnyPromotion("net"):                                         false,
		afterAnyPromotion("far"):                                         true,
		"colocation near far c INFINITY":                                 false,
		"colocation near far c INFINITY with-rsc-role=Promoted":          false,
		"order o c far":                                                  false,
		"order o c far first-action=promote then-action=start":           true,
		address + "order o c net":                                        false,
		address + "order o c net first-action=promote then-action=start": false,
	} {
		promotes, connects := false, false
		for action := range scheduleOnTwoNodes(t, "", config+constraints) {
			promotes = promotes || strings.HasPrefix(action, "db") && strings.Contains(action, "_promote_")
			connects = connects || strings.HasPrefix(action, "far_start")
		}
		if promotes != want || !connects {
			t.Errorf("%s: promotes: %t, want %t; connects: %t", constraints, promotes, want, connects)
		}
	}
}

func TestOptionalOrderingDoesNotSkipRemoteProbe(t *testing.T) {
	const config = entryOfFar + `primitive far ocf:pacemaker:remote
primitive link
location l1 link far -INFINITY
order route link far
primitive p
location l2 p n1 100
location l3 p far -10
order o p `
	for _, order := range []string{
		"far kind=Optional", "link kind=Optional", "link kind=Serialize",
		"net kind=Optional\ngroup net\n  primitive vpn\norder tunnel vpn far",
		"other\nprimitive other ocf:pacemaker:remote\nlocation l4 link other -INFINITY\nlocation l5 p other -INFINITY",
	} {
		scheduleOnTwoNodes(t, "", config+order).checkOrder(t, "p_monitor_0@far", "p_start_0@n1")
	}
}

func TestConnectionStartsDespiteColocationWithBlockedResource(t *testing.T) {
	for _, score := range []string{"10", "-10"} {
		w := scheduleOnTwoNodes(t, "", entryOfFar+`primitive far ocf:pacemaker:remote
primitive p
primitive app
location home p n1 100
location near app n1 100
order o p app
colocation c far app INFINITY
location l p far `+score+" resource-discovery=never")
		w.checkAbsent(t, "p_start")
		w.checkOrder(t, "far_monitor_0@n1", "far_start_0@n1")
	}
}

func TestConstraintsDoNotConfuseTwoNewRemoteNodes(t *testing.T) {
	const config = `primitive far ocf:pacemaker:remote
primitive other ocf:pacemaker:remote
primitive base
primitive p
location l1 base far INFINITY
location l2 p other 100
`
	for _, constraint := range []string{
		"colocation c p base INFINITY",
		`xml constraints <rsc_location id="l" rsc="p"><rule id="r" score="-INFINITY">` +
			`<expression id="e" attribute="#uname" operation="eq" value="other"/></rule></rsc_location>`,
	} {
		w := scheduleOnTwoNodes(t, "", config+constraint)
		w.checkOrder(t, "base_monitor_0@far", "base_start_0@far")
		w.checkAbsent(t, "p_start_0@other")
	}
}

func TestNewRemoteNodeHasBuiltInAttributes(t *testing.T) {
	for name, value := range map[string]string{"#cluster-name": "east", "#site-name": "east", "#is_dc": "false"} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", `option cluster-name=east
primitive far ocf:pacemaker:remote
primitive free
primitive banned
location l1 free far 100
location l2 banned far 100
xml constraints <rsc_location id="l" rsc="banned"><rule id="r" score="-INFINITY">`+
				`<expression id="e" attribute="`+name+`" operation="eq" value="`+value+`"/></rule></rsc_location>`)
			w.checkOrder(t, "free_monitor_0@far", "free_start_0@far")
			w.checkAbsent(t, "banned_start_0@far")
		})
	}
}
