// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that the service does not run twice if the network splits during a reload that adds nodes. Two
// nodes are added to a cluster of five in the documented order: edit the files, reload while all members are
// present, and start the new nodes. The network splits just as node2 sends the last vote for the reload, so only
// node1 and node2 apply the new nodelist. The reload still reports success. In the control case, the network
// splits just after the reload.
func TestSplitDuringNodelistReloadDoesNotDuplicateService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, duringReload bool) {
		const file = "/etc/corosync/corosync.conf"
		const left, right = "{ 127.0.0.11, 127.0.0.12, 127.0.0.16, 127.0.0.17 }", "{ 127.0.0.13, 127.0.0.14, 127.0.0.15 }"
		c := newCluster(t, 7)
		c.bin = bin
		full := c.read(name(1) + file)
		short := full
		for n := 6; n <= 7; n++ {
			short = strings.Replace(short, fmt.Sprintf("node {\nname: node%d\nnodeid: %[1]d\nring0_addr: 127.0.0.1%[1]d\n}\n", n), "", 1)
		}
		for n := 1; n <= 5; n++ {
			c.write(name(n)+file, 0o644, short)
		}
		c.start(1, 2, 3, 4, 5)
		c.awaitOnline(1, 2, 3, 4, 5)
		c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1")
		c.awaitService(1)
		c.awaitWatchdogRecords(1, 2, 3, 4, 5)
		for n := 1; n <= 5; n++ {
			c.write(name(n)+file, 0o644, full)
		}

		// Record the lengths of the packets that node2 normally sends, so that the packet filter can recognize
		// node2's vote by its different length.
		c.inNamespace("nft", `table ip test {
			set lengths { typeof meta length; flags dynamic; }
			set split { typeof meta l4proto; flags dynamic; }
			chain trigger { ip saddr 127.0.0.12 add @lengths { meta length }; }
			chain in { type filter hook input priority 0; jump trigger
				meta l4proto @split ip saddr `+left+` ip daddr `+right+` drop
				meta l4proto @split ip saddr `+right+` ip daddr `+left+` drop
			}
		}`)
		c.pause(5 * time.Second)

		// Make node2 vote last by replacing its corosync.conf with a named pipe, which blocks the read.
		slow := c.path(name(2) + file)
		c.check(os.Remove(slow))
		c.check(syscall.Mkfifo(slow, 0o644))
		reloaded := make(chan error, 1)
		go func() {
			_, err := c.try(1, "corosync-cfgtool -R")
			reloaded <- err
		}()
		pipe, err := os.OpenFile(slow, os.O_WRONLY, 0)
		c.check(err)
		c.check(os.Remove(slow))
		c.write(name(2)+file, 0o644, full)
		c.pause(2 * time.Second)
		if duringReload {
			c.inNamespace("nft", "flush chain ip test trigger; "+
				"add rule ip test trigger ip saddr 127.0.0.12 meta length != @lengths add @split { meta l4proto }")
		}
		_, err = pipe.WriteString(full)
		c.check(err)
		c.check(pipe.Close())
		if err := <-reloaded; err != nil {
			t.Fatalf("the scenario went wrong: %v", err)
		}
		c.inNamespace("nft", "add element ip test split { udp }")
		c.start(6, 7)
		defer func() { t.Logf("actions:\n%s", c.read("actions.log")) }()
		c.checkOneInstanceWithWatchdogs(7, 45*time.Second)
	})
}
