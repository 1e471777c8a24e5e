// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// drainingAgent is the agent of a fake service that listens on a port. The stop action is slow if the service is
// running, and returns at once otherwise.
const drainingAgent = `#!/bin/sh
cd @DIR@
file=port-$OCF_RESKEY_port-${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="draining"><parameters/><actions/></resource-agent>' ;;
start) touch "$file" ;;
stop) echo "stop $OCF_RESKEY_port" >>draining.log; [ -e "$file" ] && sleep "$(cat drain-time)"; rm -f "$file" ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// This test checks that a DC of an older release does not fence a node whose stop actions are still queued. The first
// DC, node1, runs this build. It requests eight stops on node3, whose executor runs only four actions at once. Node1
// then loses power, and a node that runs the older release becomes the DC.
//
// Stops are queued only on a machine with at most three processors. The test uses the default cluster-delay, so it
// takes three minutes.
func TestOlderDCWaitsForQueuedStops(t *testing.T) {
	const services, drainTime, timeout = 8, 85, 90 // The times are in seconds.
	old, present := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, test := range map[string]struct{ firstDC, others string }{"scenario": {present, old}, "control": {present, present}} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/draining", 0o755, strings.ReplaceAll(drainingAgent, "@DIR@", c.dir))
			c.write("drain-time", 0o644, fmt.Sprint(drainTime))
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(witnessSwitch, "@DIR@", c.dir))
			}
			c.startFrom(test.firstDC, 1)
			c.awaitFirstDC()
			c.startFrom(test.others, 2, 3)
			c.awaitOnline(1, 2, 3)
			config := fenceDevice + "location switch-home switch 100: node2\n"
			for i := range services {
				config += fmt.Sprintf("primitive web%d ocf:test:draining params port=8%[1]d op stop timeout=%ds\n"+
					"location home%[1]d web%[1]d 100: node3\n", i, timeout)
			}
			c.loadConfig(1, config)
			c.awaitIdle(1)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			defer func() { t.Log(t.Name(), "\n"+c.read("draining.log")+c.read("witness.log")) }()

			c.run(2, "crm_standby -N node3 -v on")
			lab.Until(t, limit, "the stops begin", c.fileContains("draining.log", "stop 8"))
			c.pause(2 * time.Second)
			c.powerOff(1)

			isFenced := func() bool { return strings.Contains(c.read("witness.log"), "FENCE-reboot node3") }
			lab.Until(t, 3*drainTime*time.Second, "the services move", func() error {
				if moved := len(c.matching("port-*-node2")); moved < services && !isFenced() {
					return fmt.Errorf("%d services have moved", moved)
				}
				return nil
			})
			if isFenced() {
				t.Error("the healthy node3 was fenced, although no stop has failed or exceeded its timeout")
			}
		})
	}
}
