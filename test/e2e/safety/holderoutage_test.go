// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a short outage of cibd on a connection's holder does not restart a healthy service on the remote
// node. The service's monitor reads an attribute, but does not depend on the answer. The outage is longer than the
// monitor's timeout, and shorter than the 18 s after which the holder would withdraw.
func TestOutageOfHoldersCIBDaemonDoesNotTimeOutARemoteMonitor(t *testing.T) {
	c := newCluster(t, 2, "token: 10000")
	key := string(lab.NewKey())
	for _, n := range []int{1, 2, 4} {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1)
	c.startWithSeparateDaemon(2, "cibd")
	c.startRemotedOnNode4()
	c.awaitOnline(1, 2)
	c.addToServiceAgent(`if [ $1 = monitor ] && [ -e "$file" ]; then
	while [ -e hold-node4 ]; do touch held-node4; sleep 0.02; done
	"$QUORATE_PROGRAM" crm_attribute -N node4 -l reboot -n hint -G -q >/dev/null 2>>tools.log || true
fi`)
	c.loadConfig(1, noFencing+explicitConnection+"op monitor interval=30s timeout=30s\nlocation holder node4 100: node2\n"+
		service+" op monitor interval=10s timeout=10s\nlocation far svc inf: node4")
	c.awaitService(4)
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
	c.holdMonitor(func() { c.signal(2, "cibd", syscall.SIGTERM) })
	c.pause(12 * time.Second)
	c.startDaemons(2, "cibd")
	c.pause(15 * time.Second)
	status, actions := c.run(1, "crm_mon -1f"), c.read("actions.log")
	if strings.Contains(actions, "stop node4") {
		t.Errorf("the healthy service was stopped:\n%s\n%s", actions, status)
	}
}
