// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// twoPartScript is a Heartbeat script for a proxy and a database. Its stop action stops the proxy, but fails to
// stop the database.
const twoPartScript = `#!/bin/sh
cd @DIR@
case $1 in
start) touch active-@NODE@ proxy-@NODE@ ;;
stop) rm -f proxy-@NODE@; echo stop >>stops.log; [ ! -e active-@NODE@ ] ;;
status)
	[ -e proxy-@NODE@ ] && echo proxy @UP@ || echo proxy STOPPED
	[ -e active-@NODE@ ] && echo database @UP@ || echo database STOPPED ;;
esac
`

func TestPartialStopOfHeartbeatScriptCountsAsFailure(t *testing.T) {
	for title, word := range map[string]string{"control": "running", "capitals": "RUNNING"} {
		t.Run(title, func(t *testing.T) {
			c := startedCluster(t, fenceDevice)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/etc/ha.d/resource.d/app", 0o755,
					strings.NewReplacer("@DIR@", c.dir, "@NODE@", name(n), "@UP@", word).Replace(twoPartScript))
			}
			c.write("hold-fencing", 0o644, "")
			c.loadConfig(1, "primitive svc heartbeat:app op monitor interval=10s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.run(1, "crm resource move svc node1")
			c.awaitText("stops.log", "stop")
			c.checkAtMostOneInstance(10 * time.Second)
		})
	}
}
