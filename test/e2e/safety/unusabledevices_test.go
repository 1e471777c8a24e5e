// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// telnetControllers is a Python script that simulates three management controllers, at the addresses 127.0.0.21 to
// 127.0.0.23. The script takes a file name as its argument, and appends each power command to that file.
const telnetControllers = `import socketserver, sys, threading
class Controller(socketserver.BaseRequestHandler):
    def handle(self):
        s = self.request
        def read():
            line = b''
            while (char := s.recv(1)) not in (b'', b'\r'):
                line += char
            return line.decode()
        for prompt in b'\nusername: ', b'\npassword: ':
            s.sendall(prompt)
            read()
        s.sendall(b'\nsystem> ')
        while line := read():
            if line.startswith('power'):
                with open(sys.argv[1], 'a') as log:
                    print(line, 'node' + s.getsockname()[0][-1], file=log)
            s.sendall(b'\nok\nsystem> ')
for n in '123':
    threading.Thread(target=socketserver.ThreadingTCPServer(('127.0.0.2' + n, 23), Controller).serve_forever).start()
`

// This test checks that fence devices keep their targets when a Heartbeat configuration is converted. Each
// stonith_host line in ha.cf describes a management controller that can reset exactly one node. The converted
// device must not offer to fence any other node.
func TestFenceDevicesKeepTargetsWhenConvertedFromHeartbeat(t *testing.T) {
	for _, title := range []string{"control", "as converted"} {
		t.Run(title, func(t *testing.T) {
			if _, err := os.Stat("/usr/lib/stonith/plugins/external/ibmrsa-telnet"); err != nil {
				t.Skip("the package cluster-glue is not installed")
			}
			c := outletCluster(t, noFencing)
			mock := c.spawn(1, "python3", "-c", telnetControllers, c.path("power.log"))
			t.Cleanup(func() { _ = mock.Process.Kill() })
			conf := "node node2 node3\nucast lo 192.0.2.2\nucast lo 192.0.2.3\nauto_failback on\n"
			for n := 2; n <= 3; n++ {
				conf += fmt.Sprintf("stonith_host * external/ibmrsa-telnet nodename=node%d ip_address=127.0.0.2%[1]d username=u password=p\n", n)
			}
			c.write("ha.d/ha.cf", 0o644, conf)
			c.write("ha.d/haresources", 0o644, "node3 192.0.2.50\n")
			c.write("ha.d/authkeys", 0o600, "auth 1\n1 sha1 a-key-for-this-test-only\n")
			t.Log(c.run(2, "convert heartbeat --from "+c.path("ha.d")+" --out "+c.path("out")))
			devices := strings.Join(regexp.MustCompile(`(?s)<primitive [^>]*"stonith".*?</primitive>`).FindAllString(c.read("out/cib.xml"), -1), "")
			if title == "control" {
				devices = regexp.MustCompile(`<nvpair [^>]*"pcmk_host_list"[^>]*>`).ReplaceAllString(devices, "")
			}
			c.write("devices.xml", 0o644, "<resources>"+devices+"</resources>")
			c.run(1, "cibadmin --modify --allow-create --scope resources --xml-file "+c.path("devices.xml"))
			c.loadConfig(1, "property stonith-enabled=true")
			c.awaitIdle(1)
			t.Log(c.try(1, "crm_verify -LV"))
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			c.pause(time.Second)
			if log := c.read("power.log"); log != "power cycle node3\n" {
				t.Errorf("the service is active on %v after %q", c.activeNodes(), log)
			}
		})
	}
}

// This test checks that the cluster does not mistake storage fencing for power fencing after a configuration change.
// The fence device is disabled while its agent runs. The fencing only cuts node3 off from the shared disks, so the
// service on node3 keeps running. When node3 rejoins, the cluster must not unfence node3 while that service is active.
func TestDisablingDeviceDuringStorageFencingKeepsNodeFenced(t *testing.T) {
	for _, when := range []string{"after", "during"} {
		t.Run(when, func(t *testing.T) {
			c := outletCluster(t, `primitive disk stonith:fence_outlets params unit=disk pcmk_host_list="node1 node2 node3" meta provides=unfencing`)
			c.write("stall-disk", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.signalProcesses(3, "", syscall.SIGKILL)
			c.awaitCreation("stalled-disk")
			if when == "during" {
				c.run(1, "crm -F resource stop disk")
			}
			c.pause(time.Second)
			c.check(os.Remove(c.path("stalled-disk")))
			c.pause(2 * time.Second)
			c.run(1, "crm -F resource stop disk")
			c.run(1, "crm resource start disk")
			c.awaitText("actions.log", "start node1")
			c.awaitIdle(1)
			c.run(1, "stonith_admin --cleanup --history node3")
			c.run(1, "crm resource stop svc")
			c.awaitIdle(1)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.write("outlets.log", 0o644, "")
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.pause(6 * time.Second)
			if strings.Contains(c.read("outlets.log"), "disk on node3") && c.hasFile("active-node3") {
				t.Errorf("node3 has regained its disks, and the service is active on %v", c.activeNodes())
			}
		})
	}
}

// This test checks what happens if a disabled device is added to a fencing level that is in progress. The fencing must
// wait for that device. Devices "a" and "b" each control one power supply of node3. While device "a" is fencing node3,
// an administrator adds device "b" to the level with target-role=Stopped. The administrator enables device "b" only
// after device "a" has finished. Both power supplies must be off before the cluster recovers the service.
func TestFencingLevelWaitsUntilItsNewDeviceIsEnabled(t *testing.T) {
	for _, role := range []string{"Started", "Stopped"} {
		t.Run(role, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+"fencing_topology node3: a")
			c.write("stall-a", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitCreation("stalled-a")
			c.loadConfig(1, strings.TrimSpace(powerStrip("b", "b", 3))+" meta target-role="+role+"\nfencing_topology node3: a,b")
			c.pause(time.Second)
			c.check(os.Remove(c.path("stalled-a")))
			c.pause(2 * time.Second)
			c.run(1, "crm resource start b")
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks that pcmk_off_action cannot silently break the fencing of a node with two redundant power
// supplies. Either fencing must cut both supplies, or crm_verify must warn about the option. With
// pcmk_off_action=reboot, each power strip switches its outlet back on before the next strip acts, so the node
// never loses power.
func TestVerifyWarnsIfOffActionIsReboot(t *testing.T) {
	for _, action := range []string{"off", "reboot"} {
		t.Run(action, func(t *testing.T) {
			c := outletCluster(t, strings.ReplaceAll(sharedStrips, "\n", " pcmk_off_action="+action+"\n")+"fencing_topology a,b")
			if out, _ := c.try(1, "crm_verify -LV"); !strings.Contains(out, "pcmk_off_action") {
				c.checkFencingCutsBothSupplies()
			}
		})
	}
}
