// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// detachedAgent is a resource agent that loses track of its daemon. The start action launches the daemon through a
// login shell. That shell clears the environment and might move the daemon to another cgroup. The stop action
// leaves the daemon running, like an agent whose daemon has not written its PID file yet. If the start action is
// repeated, which happens after a crash of lrmd, the second run succeeds immediately.
const detachedAgent = `#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.state
case $1 in
start)
	if [ -e "/run/$OCF_RESOURCE_INSTANCE.launched" ]; then : >"$state"; exit 0; fi
	su - root -c "setsid -f sh -c 'sleep infinity; :' daemon-$OCF_RESOURCE_INSTANCE >/dev/null 2>&1" || exit 1
	: >"/run/$OCF_RESOURCE_INSTANCE.launched"
	[ "$OCF_RESOURCE_INSTANCE" = healthy ] || sleep 1000
	: >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
meta-data) echo '<resource-agent name="Detached"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
*) exit 3 ;;
esac
`

func TestStopKillsLeftoverDaemonAfterInterruptedStart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	if err := n.WriteFile("/usr/lib/ocf/resource.d/lab/Detached", 0o755, detachedAgent); err != nil {
		t.Fatal(err)
	}
	c.start(n)
	c.awaitOnline(n)
	c.run(n, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	until := func(what, command string) {
		t.Helper()
		lab.Until(t, formTimeout, what, func() error { return n.Exec(t.Context(), "sh", "-c", command).Err() })
	}
	launch := func(name, timeout string) {
		t.Helper()
		c.run(n, "cibadmin", "-C", "-o", "resources", "-X", fmt.Sprintf(`<primitive id="%s" class="ocf" provider="lab" type="Detached">`+
			`<operations><op id="%[1]s-start" name="start" interval="0" timeout="%s"/></operations></primitive>`, name, timeout))
		until(name+" has launched its daemon", "test -e /run/"+name+".launched")
	}
	expectEnd := func(name string) {
		t.Helper()
		until(name+" has stopped", `cibadmin -Q --xpath '//lrm_rsc_op[@id="`+name+`_last_0" and @operation="stop" and @rc-code="0"]'`)
		if list := c.run(n, "ps", "-efww"); strings.Contains(list, "daemon-"+name) || !strings.Contains(list, "daemon-healthy") {
			t.Errorf("after the stop of %s, these processes run:\n%s", name, list)
		}
	}
	launch("healthy", "60s")
	launch("late", "15s")
	expectEnd("late")
	launch("interrupted", "600s")
	c.run(n, "crm_resource", "-r", "interrupted", "--meta", "-p", "target-role", "-v", "Stopped")
	c.run(n, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "quorate-lrmd")
	expectEnd("interrupted")
}
