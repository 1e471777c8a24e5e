// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that deleted resources still stop in the order of their former constraints. It deletes running
// resources together with their constraints, as a tool does when it pushes a whole configuration. The service stops
// slowly. If its prerequisite is stopped too early, the prerequisite's agent finds the service still running and
// reports a violation.
func TestDeletedResourcesStopInTheirFormerOrder(t *testing.T) {
	const (
		pair = "primitive base ocf:test:traced params serves=up.svc\nprimitive svc ocf:test:traced params needs=up.base\n"
		// In this configuration, the two ordered resources run on different nodes.
		apart = pair + "order o Mandatory: base svc\nlocation a base 100: node1\nlocation b svc 100: node3"
		slow  = "|sh echo 3 >slow.stop.svc|"
		done  = "|event stop base|idle|calm"
	)
	// remove returns a script step that deletes the given objects in one CIB write. The XPath
	// expression avoids "|" and spaces, because the script uses them to separate steps and
	// arguments.
	remove := func(ids ...string) string {
		return `cibadmin --delete-all --force --xpath //configuration//*[(@id="` + strings.Join(ids, `")or(@id="`) + `")]`
	}
	runWalkCases(t, map[string]string{
		"group": pair + "group g base svc" + slow + remove("g") + done,
		"order": apart + slow + remove("base", "svc", "o", "a", "b") + done,
		"dependent only": apart + slow + remove("svc", "o", "b") +
			"|event stop svc node3 begins|crm_resource -r base --meta -p target-role -v Stopped" + done,
		"prerequisite only": apart + slow + "crm resource stop svc|event stop svc node3 begins|" +
			remove("base", "o", "a") + done,
		"after a refresh": apart + "|crm resource refresh|idle" + slow + remove("base", "svc", "o", "a", "b") + done,
		"promoted role": walkDatabase + walkClone + "location far lead 100: node3|file up.lead.node3|sh echo 3 >slow.stop.lead|" +
			remove("dbs", "lead", "led", "far", "leadhome") + "|event stop db|idle|calm",
	})
}
