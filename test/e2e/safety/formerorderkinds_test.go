// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that deleted resources stop in the right order, for several kinds of order
// constraint. Each configuration has two cases. One case deletes the resources together with
// their constraints. The control case only stops the resources.
func TestDeletedResourcesHonorEveryKindOfOrdering(t *testing.T) {
	const (
		base = "primitive base ocf:test:traced params many=1 serves=up.svc\n"
		svc  = "primitive svc ocf:test:traced\n"
		slow = "|sh echo 3 >slow.stop.svc|"
		done = "|event stop svc|event stop base|idle|calm"
	)
	scripts := map[string]string{}
	for title, config := range map[string]string{
		"clone-min":    base + svc + "clone c base meta clone-min=2\norder o Mandatory: c svc",
		"stop order":   base + svc + "order o Mandatory: svc:stop base:stop",
		"asymmetrical": base + svc + "order o Mandatory: base svc symmetrical=false\norder p Mandatory: svc:stop base:stop symmetrical=false",
		"between start and promotion": "primitive base ocf:test:traced params many=1 serves=up.svc\n" +
			"primitive svc ocf:test:traced params serves=top.base\nclone c base meta promotable=true\n" +
			"order o Mandatory: c:start svc:start\norder p Mandatory: svc:start c:promote|file top.base.*|sh echo 1 >slow.demote.base",
		"bundle after a primitive": base + svc + serviceBundle + "order o Mandatory: base box",
		"primitive after a bundle": base + svc + "bundle box podman image=i network ip-range-start=127.0.0.21 primitive base\n" +
			"order o Mandatory: box svc",
	} {
		scripts[title+" stopped"] = config + slow + "crm configure property stop-all-resources=true" + done
		scripts[title+" deleted"] = config + slow + `cibadmin --delete-all --force --xpath //configuration/*/*[(@id="` +
			strings.Join(strings.Fields("base svc c box host o p"), `")or(@id="`) + `")]` + done
	}
	runWalkCases(t, scripts)
}

// This test checks that the record of an old migration does not make deleted resources stop in
// the wrong order. The resource "base" migrates while it is ordered after "svc". An
// administrator then reverses the order and changes a parameter, which restarts both
// resources. When the resources are deleted, they must stop according to the new order, so svc
// must stop first. The control case omits the migration.
func TestDeletedResourcesStopInTheirLatestOrderDespiteEarlierMigration(t *testing.T) {
	const (
		migrates = `|sh sed -i 's/^promote)$/migrate_to) mv up.$r.$m up.$r.$OCF_RESKEY_CRM_meta_migrate_target ;;\n&/' ocf/test/traced`
		reverse  = `|idle|edit first="svc" first="base" then="base" then="svc"|idle` +
			"|crm resource param base set serves up.svc|event start svc|idle|calm|sh echo 3 >slow.stop.svc|"
		remove = `cibadmin --delete-all --force --xpath //configuration/*/*[(@id="base")or(@id="svc")or(@id="o")or(@id="a")or(@id="b")]` +
			"|sleep 5|idle|calm"
	)
	scripts := map[string]string{}
	for _, nodes := range [][2]string{{"node1", "node3"}, {"node3", "node1"}} {
		config := "primitive base ocf:test:traced meta allow-migrate=true\nprimitive svc ocf:test:traced\norder o Mandatory: svc base\n" +
			"location a base 100: node2\nlocation b svc 100: " + nodes[1] + migrates
		scripts["to "+nodes[0]] = config + "|load location a base 100: " + nodes[0] + "|event migrate_from base" + reverse + remove
		scripts["control"] = config + reverse + remove
	}
	runWalkCases(t, scripts)
}
