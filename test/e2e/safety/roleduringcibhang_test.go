// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// attributeRoleAgent manages a fake broker. The promotion sets a transient attribute, and the monitor reports the
// promoted role only if it can read that attribute with attrd_updater.
const attributeRoleAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
attribute() { "$QUORATE_PROGRAM" crm_attribute -N $node -l reboot "$@" 2>>tools.log; }
echo "$1 $node" >>actions.log
case $1 in
meta-data) echo '<resource-agent name="broker"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node; attribute -n master-svc -v 100 ;;
stop) rm -f active-$node ;;
promote) attribute -n leader -v true; touch promoted-$node ;;
demote) attribute -n leader -D; rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	while [ -e hold-node4 ]; do touch held-node4; sleep 0.02; done
	"$QUORATE_PROGRAM" attrd_updater -N $node -n leader -Q 2>>tools.log | grep -q true && exit 8 ;;
esac
exit 0
`

// This test checks that a hang of cibd does not demote a healthy primary whose monitor reads its role from the CIB. Without
// an answer, the monitor exits with 0, which is a failure for the promoted role. In the control case, cibd hangs on another node.
func TestHangOfCIBDaemonDoesNotFailThePromotedRolesMonitor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t, "token: 5000")
		c.write("ocf/test/broker", 0o755, strings.ReplaceAll(attributeRoleAgent, "@DIR@", c.dir))
		c.loadConfig(1, "primitive svc ocf:test:broker op monitor interval=20s timeout=60s role=Promoted\n"+
			"clone db svc meta promotable=true clone-max=1\nlocation here db 200: node3")
		c.awaitCreation("promoted-node3")
		c.awaitIdle(1)
		hung := 2
		if faulty {
			hung = 3
		}
		c.holdMonitor(func() { c.signalProcesses(hung, "cibd", syscall.SIGSTOP) })
		c.pause(24 * time.Second)
		if strings.Contains(c.read("actions.log"), "demote node3") {
			t.Errorf("the healthy primary was demoted after %q:\n%s", c.read("tools.log"), c.run(1, "crm_mon -1fA"))
		}
	})
}
