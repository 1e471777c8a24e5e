// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
)

var actionsOfApp = regexp.MustCompile(`(?m)^ *([0-9.]+) \S+ +agent: (start|stop) of app begins`)

// checkAppIsOnlyRestarted checks that each stop of app is followed by a start within five seconds. That is ample time
// for its prerequisite to move, because the agents of both resources answer at once.
func checkAppIsOnlyRestarted(trace string) string {
	stopped := 0.0
	for _, m := range actionsOfApp.FindAllStringSubmatch(trace, -1) {
		at, err := strconv.ParseFloat(m[1], 64)
		must(err)
		if m[2] == "stop" {
			stopped = at
			continue
		}
		if stopped > 0 && at-stopped > 5 {
			return fmt.Sprintf("app was stopped for %.0f s while its prerequisite was running:\n%s", at-stopped, stepsAndActions(trace))
		}
		stopped = 0
	}
	return ""
}

// The resource web prefers a node that is not connected, and runs on a cluster node in the meantime. Its stop waits
// until the preferred node has been connected. The dependent app has to keep running during that wait too. In the
// control, the preferred node is a remote node that reboots.
func TestDependentKeepsRunningWhilePreferredGuestBoots(t *testing.T) {
	const services = `
resource name=web prefer=far
resource name=app prefer=node2 after=web
`
	const guest = "cluster nodes=3\nresource name=box kind=vm guest=far prefer=node1"
	control := variant{text: "cluster nodes=3\nremote" + services + "shutdown node=far for=45s"}
	for name, text := range map[string]string{
		"the guest reboots":            guest + services + "shutdown node=far for=45s",
		"the container is enabled":     guest + " start=45s" + services + "disable resource=box for=60s",
		"the container fails to start": guest + services + "fail-action resource=box action=start how=timeout\ndisable resource=box for=60s",
	} {
		t.Run(name, func(t *testing.T) { keepsGuarantees(t, control, variant{text: text}, checkAppIsOnlyRestarted) })
	}
}
