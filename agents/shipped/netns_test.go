// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bufio"
	osexec "os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// runInNetworkNamespace starts a process in the named network namespace. It waits until the process has entered
// the namespace, and returns the PID.
func runInNetworkNamespace(t *testing.T, name string) int {
	t.Helper()
	process := osexec.CommandContext(t.Context(), "nsenter", "--net="+namedNamespace(name), "sh", "-c", "echo; exec sleep 60")
	out, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() })
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return process.Process.Pid
}

func TestIPaddr2StopRemovesAddressFromDeletedNamespace(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	mountTmpfs(t, "/run")
	for _, c := range []struct {
		name, fault string
		monitor     agents.ExitCode
	}{
		{"kept", "true", agents.OK},
		{"deleted", "ip netns delete deleted", agents.GenericError},
		{"probed", "ip netns delete probed", agents.GenericError},
		{"replaced", "ip netns delete replaced; ip netns add replaced", agents.GenericError},
	} {
		t.Run(c.name, func(t *testing.T) {
			runShell(t, "/", "ip netns add "+c.name+"; ip -n "+c.name+" link add v0 type veth peer v1")
			pid := runInNetworkNamespace(t, c.name)
			r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{
				"ip": "203.0.113.9", "nic": "v0", "cidr_netmask": "24", "network_namespace": c.name, "arp_count": "0",
			})
			if c.name == "probed" {
				runShell(t, "/", "ip -n probed address add 203.0.113.9/24 dev v0")
				r.want("monitor", agents.OK)
			} else {
				r.want("start", agents.OK)
			}
			runShell(t, "/", c.fault)
			if monitor, probe := r.run("monitor", time.Second), r.run("monitor", 0); monitor != c.monitor || probe != c.monitor {
				t.Errorf("the monitor returned %v and the probe %v, want %v", monitor, probe, c.monitor)
			}
			r.want("stop", agents.OK)
			out, err := osexec.CommandContext(t.Context(), "nsenter", "-n", "-t", strconv.Itoa(pid), "ip", "-o", "address").Output()
			if err != nil || strings.Contains(string(out), "203.0.113.9") {
				t.Errorf("the addresses after the stop are %q (error: %v)", out, err)
			}
			r.want("monitor", agents.NotRunning)
		})
	}
}
