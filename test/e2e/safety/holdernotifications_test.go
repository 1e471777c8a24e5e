// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// listeningAgent manages a fake database that logs its notifications, and the end of each promotion. A promotion waits
// as long as the file "hold-promote" exists.
const listeningAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="listening"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node ;;
stop) rm -f active-$node promoted-$node ;;
promote)
	while [ -e hold-promote ]; do touch promoting; sleep 0.1; done
	touch promoted-$node
	echo "promoted $node" >>events.log ;;
demote) rm -f promoted-$node ;;
notify) echo "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation $node" >>events.log ;;
monitor)
	[ -e active-$node ] || exit 7
	[ -e promoted-$node ] && exit 8 ;;
esac
exit 0
`

// beginPromotion starts a database on node1, node3 and node4, and waits until its promotion on a node is running.
func (c *cluster) beginPromotion(node int) {
	c.write("ocf/test/listening", 0o755, strings.ReplaceAll(listeningAgent, "@DIR@", c.dir))
	c.loadConfig(1, "primitive svc ocf:test:listening op promote interval=0 timeout=120s\n"+
		"clone db svc meta promotable=true notify=true\nlocation away db -inf: node2")
	c.awaitCreation("active-node4")
	c.awaitIdle(1)
	c.write("events.log", 0o644, "")
	c.write("hold-promote", 0o644, "")
	c.run(1, "crm_attribute -l reboot -n master-svc -v 100 -N "+name(node))
	c.awaitCreation("promoting")
}

// finishPromotion lets the promotion end, and checks that the given instances are notified of it, but only afterward.
func (c *cluster) finishPromotion(node int, listeners ...int) {
	c.check(os.Remove(c.path("hold-promote")))
	c.awaitCreation("promoted-" + name(node))
	c.awaitIdle(1)
	c.pause(3 * time.Second)
	events := c.read("events.log")
	before, after, _ := strings.Cut(events, "promoted "+name(node))
	if strings.Contains(before, "post-promote") {
		c.t.Errorf("the promotion was announced before it had ended:\n%s", events)
	}
	for _, n := range listeners {
		if !strings.Contains(after, "post-promote "+name(n)) {
			c.t.Errorf("%s was not notified after the promotion:\n%s", name(n), events)
		}
	}
}

// This test checks that a replica on a remote node is notified of a promotion elsewhere, although the connection's holder
// is put in standby while the promotion runs. In the control case, the holder stays online.
func TestStandbyOfHolderDoesNotDropANotification(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t, "token: 5000")
		c.beginPromotion(3)
		if faulty {
			c.run(1, "crm node standby node2")
		}
		c.pause(8 * time.Second)
		c.finishPromotion(3, 1, 3, 4)
	})
}
