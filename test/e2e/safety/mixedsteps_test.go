// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// witnessSwitch is a fence agent that logs its actions to witness.log, as witnessAgent does.
const witnessSwitch = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|nodename)=')"
case $action in
on | off | reboot) echo "FENCE-$action $nodename" >>witness.log; [ $action = on ] || rm -f state-*-$nodename ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions><action name="on"/>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

var stepAbbreviations = strings.NewReplacer(
	"AGENT", "ocf:test:witness params size=1 path=/a op monitor interval=2s",
	"REMOTE", "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=5s timeout=5s op start timeout=5s",
	" | ", "\n")

// runMixedSteps starts a cluster with mixed releases, and runs steps that are separated by semicolons. The layout
// has one letter for each of node1 to node3 and the remote node node4: "o" for the latest release, or "n" for this
// build. The first DC is node1.
func runMixedSteps(t *testing.T, layout, steps string) {
	bins := map[byte]string{'o': releasePrograms(t), 'n': currentPrograms(t)}
	c, key, up := newCluster(t, 3, "token: 2000"), string(lab.NewKey()), map[int]bool{}
	start := func(n int, release byte) {
		if up[n] = true; n < 4 {
			c.startFrom(bins[release], n)
			return
		}
		c.running[supervisor{n, allDaemons}] = c.spawn(n, filepath.Join(bins[release], "remoted"),
			"-root", c.path(name(n)), "-address", fmt.Sprint("127.0.0.1", n))
	}
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
	c.write("node5/etc/pacemaker/authkey", 0o600, key)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(witnessSwitch, "@DIR@", c.dir))
		if start(n, layout[n-1]); n == 1 {
			c.awaitFirstDC()
		}
	}
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice)
	var report, seen string
	defer func() { t.Log(t.Name(), report, "\nactive:", c.matching("state-*")) }()
	member := func() int {
		for n := 1; ; n++ {
			if up[n] || n == 3 {
				return n
			}
		}
	}
	for step := range strings.SplitSeq(steps, ";") {
		step = strings.TrimSpace(step)
		line, noWait := strings.CutSuffix(stepAbbreviations.Replace(step), " &")
		verb, rest, _ := strings.Cut(line, " ")
		n, _ := strconv.Atoi(rest) // Ignore the error, because only some steps have a numeric argument.
		switch verb {
		case "load":
			c.loadConfig(member(), rest)
		case "stop":
			c.stop(n)
			up[n] = false
		case "new", "old":
			if up[n] {
				c.stop(n)
			}
			start(n, verb[0])
			c.pause(2 * time.Second)
		case "pause":
			c.pause(time.Duration(n) * time.Second)
		case "crash":
			// The file is missing if the resource was not running. The test's report already shows that, so ignore the
			// error.
			_ = os.Remove(c.path("state-" + rest))
			c.pause(3 * time.Second)
		case "never":
			if strings.Contains(c.read("witness.log"), rest) {
				t.Errorf("unexpected action: %s", rest)
			}
			continue
		case "runs":
			lab.Until(t, 40*time.Second, rest+" runs", c.fileContains("state-"+rest, "\n"))
		default:
			out, err := c.try(member(), line)
			if err != nil || verb == "crm_mon" || verb == "cibadmin" {
				report += "\n" + out
			}
		}
		if !noWait {
			if _, err := c.try(member(), "crm_resource --wait -T 8s"); err != nil {
				step = "NOT IDLE " + step
			}
		}
		all := c.read("witness.log")
		report += fmt.Sprintf("\n%.38s: %.300s", step, strings.NewReplacer("\n", ",", " node", "@").Replace(all[len(seen):]))
		seen = all
	}
	if strings.Contains(seen, "twice") {
		t.Error("a resource was active or promoted twice")
	}
}
