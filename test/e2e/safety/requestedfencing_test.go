// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a fencing request fails if the target is still running although the fence device has
// reported success.
func TestFencingRequestFailsIfTargetKeepsRunning(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	out, err := c.try(1, "stonith_admin --fence node3")
	t.Log(out)
	t.Log(c.try(1, "corosync-quorumtool -s"))
	t.Log(c.try(1, "crm_mon -1"))
	if err == nil {
		t.Errorf("the client was told of a success, but node3 was not switched off:\n%s", c.read("node3.log"))
	}
}

// This test checks that a manual unfencing does not give the disks back to a node that still runs an old copy of
// the service. A fabric switch has fenced node3, but node3 stays in the ring and cannot stop the service.
func TestRingMemberWithStaleServiceCannotBeUnfenced(t *testing.T) {
	for title, lose := range map[string]func(*cluster){
		"controller hangs": func(c *cluster) {
			c.signalProcesses(3, "crmd", syscall.SIGSTOP)
			c.run(1, "stonith_admin --fence node3")
		},
		"stop hangs": func(c *cluster) {
			c.write("slow-stop", 0o644, "200")
			c.run(1, "stonith_admin --fence node3")
		},
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				c := newCluster(t, 3, "token: 3000")
				agent := strings.NewReplacer("@DIR@", c.dir, ` on_target="1"`, "").Replace(diskAgent)
				for n := 1; n <= 3; n++ {
					c.write(name(n)+"/usr/sbin/fence_disk", 0o755, agent)
				}
				c.start(1)
				c.awaitOnline(1)
				c.start(2)
				c.startWithSeparateDaemon(3, "crmd")
				c.awaitOnline(1, 2, 3)
				c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+" op stop timeout=5s"+preferNode3+"\nlocation spare svc 50: node1")
				c.awaitService(3)
				c.awaitIdle(1)
				c.write("fencing.log", 0o644, "")
				lose(c)
				c.awaitCreation("active-node1")
				c.pause(time.Second)
				t.Log(c.try(1, "corosync-quorumtool -s"))
				t.Log(c.try(1, "crm_mon -1"))
				if faulty {
					t.Log(c.try(1, "stonith_admin --unfence node3")) // The test also passes if the request is refused.
				}
				c.checkOldCopyStaysCutOff()
			})
		})
	}
}

// This test checks that a manual unfencing does not restore the disk access of node3 while node3 rejoins the
// cluster. An old copy of the service is still running on node3, and is unmanaged. The device's action "on" runs
// only on the target, so a request cannot succeed while node3 is absent. The test therefore keeps repeating the
// request while node3 rejoins.
func TestReturningNodeWithStaleServiceCannotBeUnfenced(t *testing.T) {
	for title, tc := range map[string]struct{ lose, recover func(*cluster) }{
		"stack killed": {killStackOfNode3, func(c *cluster) { c.start(3) }},
		"node frozen":  {freezeNode3, resumeNode3},
	} {
		for _, client := range []int{1, 3} {
			t.Run(title+", client on "+name(client), func(t *testing.T) {
				c := cutOffCluster(t, tc.lose)
				c.loadConfig(1, "property maintenance-mode=true")
				c.awaitIdle(1)
				tc.recover(c)
				var previous string
				for began := time.Now(); time.Since(began) < 8*time.Second; {
					if out, err := c.try(client, "stonith_admin --unfence node3"); out != previous {
						t.Log(time.Since(began), out, err)
						previous = out
					}
				}
				c.checkOldCopyStaysCutOff()
			})
		}
	}
}
