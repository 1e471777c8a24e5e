// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// The host of a guest turns red. In each case, the effective value of allow-unhealthy-nodes for the container is true,
// so the container must keep running there.
func TestGuestConnectionFollowsEffectiveHealthSettingOfContainer(t *testing.T) {
	const (
		vm      = "primitive vm meta.remote-node=g"
		allow   = `<nvpair id="yes" name="allow-unhealthy-nodes" value="true"/>`
		forbid  = `<nvpair id="no" name="allow-unhealthy-nodes" value="false"/>`
		expired = `<rule id="r" score="INFINITY"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>`
		byRule  = "\nxml vm <meta_attributes id=\"past\">" + expired + forbid + "</meta_attributes>"
		running = "\noption node-health-strategy=migrate-on-red\nran n1 vm start\nran n1 g start\n" +
			`xml status <node_state id="g" uname="g" remote_node="true" in_ccm="true"/>`
	)
	for name, config := range map[string]string{
		"control":                 vm + " meta.allow-unhealthy-nodes=true",
		"control with default":    "defaults allow-unhealthy-nodes=true\n" + vm,
		"default and former rule": "defaults allow-unhealthy-nodes=true\n" + vm + byRule,
		"group":                   "group all meta.allow-unhealthy-nodes=true\n  " + vm,
		"template":                "template base meta.allow-unhealthy-nodes=true\n" + vm + " template=base",
		"reference": "primitive other\nxml other <meta_attributes id=\"shared\">" + allow + "</meta_attributes>\n" +
			vm + "\nxml vm <meta_attributes id-ref=\"shared\"/>",
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "transient.#health-disk=red", config+running).checkAbsent(t, "vm_stop")
		})
	}
}
