// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// pausedMigration is the migrate_to action that [runLateMigrationCases] adds to [tracedAgent]. It waits for the file
// "resume", and then moves the resource to the target. A service in a migrating guest moves with it.
const pausedMigration = `
migrate_to)
	note begins
	until [ -e resume ]; do sleep 0.2; done
	to=$OCF_RESKEY_CRM_meta_migrate_target
	if has up.svc.$r@$m; then mv up.svc.$r@$m up.svc.$r@$to; fi
	mv up.$r.$m up.$r.$to ;;
migrate_from) has up.$r.$m || exit 7 ;;
stop)
`

// runLateMigrationCases is like [runWalkCases], but the resource agent supports live
// migration, and the fence device cuts a node off from storage instead of powering it off.
// Scripts can use two additional steps. The step "copies N PATTERN" checks that exactly N
// files match the pattern. The step "pending" checks that crm_mon shows a pending fencing.
func runLateMigrationCases(t *testing.T, scripts map[string]string) {
	t.Parallel()
	// Remove on_target from the fence agent, so that any node can unfence any other node, as
	// with a fabric switch.
	fabric := strings.Replace(diskAgent, ` on_target="1"`, "", 1)
	for title, script := range scripts {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			fill := strings.NewReplacer("@DIR@", c.dir, "@BIN@", c.bin).Replace
			key := string(lab.NewKey())
			for n := 1; n <= 4; n++ {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, fill(fabric))
			}
			c.write("ocf/test/traced", 0o755, fill(strings.Replace(tracedAgent, "\nstop)\n", pausedMigration, 1)))
			c.start(2)
			c.awaitOnline(2)
			c.start(1, 3)
			c.runNestedStep("remote")
			c.awaitOnline(1, 2, 3)
			defer c.logStatusAtEnd(2)
			steps := strings.Split(script, "|")
			c.loadConfig(2, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3 node4 g" meta provides=unfencing`+"\n"+steps[0])
			c.runNestedStep("idle")
			c.write("events.log", 0o644, "")
			for _, step := range steps[1:] {
				switch words := strings.Fields(step); words[0] {
				case "copies":
					if files := c.matching(words[2]); strconv.Itoa(len(files)) != words[1] {
						t.Fatalf("want %s files that match %s, but found %v", words[1], words[2], files)
					}
				case "pending":
					if status := c.run(2, "crm_mon -1"); !strings.Contains(status, "Pending Fencing") {
						t.Fatalf("crm_mon does not show a pending fencing:\n%s", status)
					}
				default:
					c.runWalkStep(step)
				}
			}
		})
	}
}

// This test checks that a service does not run twice if the cluster loses contact with the
// source node of a live migration. Fencing only cuts the source off from storage, so the
// source keeps running and can still complete the migration later. The migration's target is
// in standby, so the service has to be recovered on a third node.
func TestLateMigrationFromLostNodeDoesNotDuplicateService(t *testing.T) {
	const (
		migratable = "primitive svc ocf:test:traced op monitor interval=2s op migrate_to timeout=25s meta allow-migrate=true\n" +
			"location spare svc 50: node2\n"
		migrate = "|load location away svc 500: node1|event migrate_to svc|crm node standby node1"
		member  = migratable + "location home svc 100: node3|file up.svc.node3" + migrate + "|isolate"
		remote  = tracedRemote + migratable + "location home svc 100: node4|file up.svc.node4" + migrate + "|drop ip daddr 127.0.0.14"
		guest   = tracedGuest + migratable + "location only vm rule -inf: #uname ne node3\nlocation home svc 100: g|file up.svc.vm@node3" +
			migrate + "|kill"
		machine = "primitive vm ocf:test:traced params guest=127.0.0.15 meta remote-node=g remote-addr=127.0.0.15 allow-migrate=true " +
			"op monitor interval=2s op migrate_to timeout=25s\nlocation host vm 100: node3\n" + tracedService +
			"location inside svc 200: g\nlocation spare svc 50: node2|file up.svc.vm@node3" +
			"|load location away vm 500: node1|event migrate_to vm|crm node standby node1|isolate"
		// The migration completes after 18 s. A cluster that did not wait for the migration would have fenced the
		// source node by then, and the test would detect that.
		arrives = "|sleep 18|sh touch resume"
		once    = "|sleep 35|copies 1 up.svc.*node[12]"
	)
	runLateMigrationCases(t, map[string]string{
		"never arrives":        member + "|sleep 18|pending" + once,
		"from cluster node":    member + arrives + once,
		"with new DC":          member + "|sleep 8|crash 2 crmd|sleep 10|sh touch resume|sleep 15" + once,
		"from remote node":     remote + arrives + once,
		"from guest":           guest + arrives + once,
		"guest with a service": machine + arrives + once,
	})
}
