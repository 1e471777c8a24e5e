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

// pathWitness is like witnessAgent, but the parameter "path" identifies its service. Its meta-data action fails
// while the file "no-metadata" exists. The file slow-ACTION-ID delays one run of an action, and the file
// fail-ACTION-ID makes one run fail.
var pathWitness = strings.NewReplacer(
	"file=state-$id-$node", `file=state-$id-$node${OCF_RESKEY_path#/a}`,
	`"$1 $id $node"`, `"$1 $id $node${OCF_RESKEY_path#/a}"`,
	"esac\ncase", "esac\nrm slow-$1-$id 2>/dev/null && sleep 6 && echo ended >>witness.log\nrm fail-$1-$id 2>/dev/null && exit 1\ncase",
	"meta-data) echo", "meta-data) [ -e no-metadata ] && exit 1; echo").Replace(witnessAgent)

var passingHeuristic = strings.NewReplacer("@DIR@", "/", "on | off | reboot)", "on | off | reboot) exit 0;").Replace(witnessSwitch)

// runReleaseSteps is like runMixedSteps, but installs more agents and supports the additional steps "kill",
// "touch", "on" and "count". The layout has one letter for each of node1 to node3 and the remote node node4: "o"
// for the latest release, or "n" for this build. The first DC is node1.
func runReleaseSteps(t *testing.T, layout, steps string) {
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
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(pathWitness, "@DIR@", c.dir))
	c.write("ocf/test/other", 0o755, strings.NewReplacer("@DIR@", c.dir, "##*/}", "##*/}x").Replace(pathWitness))
	c.write("ocf/test/primary", 0o755, strings.ReplaceAll(primaryAgent, "@DIR@", c.dir))
	c.write("node5/etc/pacemaker/authkey", 0o600, key)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(witnessSwitch, "@DIR@", c.dir))
		c.write(name(n)+"/usr/sbin/fence_heuristics_test", 0o755, passingHeuristic)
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
		case "kill":
			c.powerOff(n)
			up[n] = false
		case "touch":
			c.write(rest, 0o644, "")
		case "on":
			// Any error message is part of the output, which goes into the test's report.
			out, _ := c.try(int(rest[0]-'0'), rest[2:])
			report += "\n" + out
		case "count":
			report += fmt.Sprint("\n", strings.Count(c.read("node1.log")+c.read("node2.log")+c.read("node3.log"), rest))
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
