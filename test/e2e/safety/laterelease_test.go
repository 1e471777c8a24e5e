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

// These nft expressions match two of the packets that the remote daemon sends while it accepts
// a new connection.
const (
	synAck      = "tcp flags & (syn|ack) == syn|ack"
	serverHello = "@th,256,16 0x1603" // a TLS handshake record after a TCP header of 32 bytes
)

// interruptRemoteLinkOnce drops all packets to and from the port of the remote daemon for 1.85 s. The outage begins
// just after the first packet that matches the nft expression trigger. That packet is delivered.
func (c *cluster) interruptRemoteLinkOnce(trigger string) {
	c.inNamespace("nft", `table ip test {
		set outage { type ipv4_addr; flags dynamic,timeout; timeout 1850ms; }
		chain in {
			type filter hook input priority 0;
			tcp dport 3121 ip daddr @outage drop;
			tcp sport 3121 ip saddr @outage drop;
			tcp sport 3121 `+trigger+` limit rate 1/hour burst 1 packets add @outage { ip saddr };
		}
	}`)
}

// This test checks that a network outage of less than 2 s does not get a remote node fenced
// while its connection resource restarts.
//
// The connection's stop action asks the remote daemon to release the node, waits 1 s for the
// answer, and then succeeds regardless. The outage begins just after the remote daemon has
// sent its part of the TLS handshake, so TCP keeps retransmitting the release request. The
// request finally arrives after the start action has connected again, and must not end that
// new connection. In the control case, an outage of the same length begins before the TLS
// handshake, so the request is never sent.
func TestLateDisconnectRequestDoesNotEndNewRemoteConnection(t *testing.T) {
	restarts := map[string]func(*cluster){
		// Ignore the command's error, because the test checks the state of the cluster afterward.
		"restart":   func(c *cluster) { _, _ = c.try(1, "crm_resource --restart -r node4") },
		"parameter": func(c *cluster) { c.run(1, "crm_resource -r node4 -p port -v 3121") },
	}
	for how, restart := range restarts {
		t.Run(how, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				c := newCluster(t, 3, "token: 5000")
				key := string(lab.NewKey())
				for n := 1; n <= 4; n++ {
					c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
				}
				c.start(1, 2, 3)
				c.startRemotedOnNode4()
				c.awaitOnline(1, 2, 3)
				c.loadConfig(1, fenceDevice+"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=60s\n"+
					service+" op monitor interval=1s\nlocation far svc 200: node4")
				c.awaitService(4)
				c.awaitIdle(1)

				c.interruptRemoteLinkOnce(map[bool]string{true: serverHello, false: synAck}[faulty])
				restart(c)
				c.pause(12 * time.Second)
				status := c.run(1, "crm_mon -1f")
				if c.fencings() > 0 {
					t.Fatalf("the healthy remote node was fenced\nactions: %q\n%s", c.read("actions.log"), status)
				}
				if !strings.Contains(status, "RemoteOnline: [ node4 ]") {
					t.Errorf("the remote node is not online:\n%s", status)
				}
				c.awaitService(4)
			})
		})
	}
}

// This test interrupts a request to the remote daemon with a short network outage. The outage must not disturb the
// remote node. The test covers requests other than the release request, which is sent when the connection stops. The
// outage begins just after the remote daemon has sent its part of the next TLS handshake.
func TestRemoteNodeSurvivesOutageDuringHandshake(t *testing.T) {
	events := map[string]func(*cluster){
		"monitor":    func(*cluster) {},
		"move":       func(c *cluster) { c.loadConfig(1, "location other node4 200: node2") },
		"refresh":    func(c *cluster) { c.run(1, "crm_resource --refresh -r node4") },
		"crmd crash": func(c *cluster) { c.signalProcesses(1, "crmd", syscall.SIGKILL) },
		"lrmd crash": func(c *cluster) { c.signalProcesses(1, "lrmd", syscall.SIGKILL) },
		"remoted crash": func(c *cluster) {
			c.signalProcesses(4, "remoted", syscall.SIGKILL)
			c.pause(time.Second / 4)
			c.startRemotedOnNode4()
		},
	}
	for what, cause := range events {
		t.Run(what, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			key := string(lab.NewKey())
			for n := 1; n <= 4; n++ {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
			}
			c.start(1, 2, 3)
			c.startRemotedOnNode4()
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=5s\n"+
				service+" op monitor interval=1s\nlocation far svc 200: node4\nlocation holder node4 100: node1")
			c.awaitService(4)
			c.awaitIdle(1)

			c.interruptRemoteLinkOnce(serverHello)
			cause(c)
			c.pause(12 * time.Second)
			if c.fencings() > 0 || strings.Contains(c.read("actions.log"), "stop") {
				t.Fatalf("%d fencings; actions: %q\n%s", c.fencings(), c.read("actions.log"), c.run(1, "crm_mon -1f"))
			}
			c.wantRecoveryOfKilledService(4)
		})
	}
}
