// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
	"github.com/quorate/quorate/test/e2e/lab"
)

// join connects a new client to the node's daemon and joins it to a group.
func (c *cluster) join(n *node, group string) messaging.Group {
	c.t.Helper()
	b, err := client.Dial(n.socket())
	must(c.t, err)
	c.t.Cleanup(func() { _ = b.Close() })
	g, err := b.Join(c.t.Context(), group)
	must(c.t, err)
	return g
}

// setCgroupLimit writes a cgroup setting. It skips the test if that fails.
func (n *node) setCgroupLimit(kind, file, value string) {
	n.c.t.Helper()
	if err := os.WriteFile(filepath.Join(n.cgroupPath(kind), file), []byte(value), 0o644); err != nil {
		n.c.t.Skipf("cannot set the cgroup limit on this machine: %v", err)
	}
}

// The ring must work even if the nodes' monotonic and boot clocks differ by years. See fault T4 in
// docs/design/messaging-faults.md.
func TestRingToleratesDifferentMonotonicClocks(t *testing.T) {
	c := makeCluster(t, options{nodes: 3})
	for i, n := range c.nodes {
		off := strconv.Itoa(i * 100_000_000)
		n.wrap = []string{"unshare", "--time", "--monotonic", off, "--boottime", off, "--fork", "--kill-child", "--"}
		if out, err := n.command(append(n.wrap, "true")...); err != nil {
			t.Skipf("time namespaces are not available: %v: %s", err, out)
		}
		n.start()
	}
	c.awaitRing(formLimit, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
	n := c.node(3)
	n.powerOff()
	t.Log("the others formed a ring after ", c.awaitRing(deathLimit+slack, c.others(n)...))
	n.wrap = nil // reboot with a clock that is years behind
	n.start()
	t.Log("the ring merged after ", c.awaitRing(healLimit, c.nodes...))
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test limits a daemon to 5% of a CPU for 30 seconds. That daemon is allowed to leave the ring, but the other
// nodes must stay quorate. See fault T5 in docs/design/messaging-faults.md.
func TestQuorumSurvivesCPUStarvedDaemon(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	n := c.node(2)
	began := time.Now()
	n.setCgroupLimit(cpu, "cpu.cfs_period_us", "100000")
	n.setCgroupLimit(cpu, "cpu.cfs_quota_us", "5000")
	lab.For(t, 30*time.Second, "the others are quorate", func() error { return checkQuorate(c.others(n)) })
	n.setCgroupLimit(cpu, "cpu.cfs_quota_us", "-1")
	t.Log(len(c.node(1).rec.Recording().Rings(began)), " rings")
	t.Log("the ring merged after ", c.awaitRing(20*time.Second, c.nodes...))
	c.checkQuorateSince(began, c.others(n)...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test runs 200 busy loops in the CPU cgroup of one daemon. The other nodes must keep quorum, and all nodes
// must be on one ring after the load ends. See fault T5 in docs/design/messaging-faults.md.
func TestDaemonToleratesHighCPULoad(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	n := c.node(2)
	// This call skips the test if the node has no CPU cgroup. Without such a cgroup, the busy loops would slow
	// down all nodes.
	n.setCgroupLimit(cpu, "cpu.shares", "1024")
	loops := exec.Command("/bin/sh", "-c", `echo $$ >"$0"; i=0; while [ $((i+=1)) -le 200 ]; do while :; do :; done & done; wait`,
		filepath.Join(n.cgroupPath(cpu), "cgroup.procs"))
	loops.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, loops.Start())
	end := sync.OnceFunc(func() {
		_ = syscall.Kill(-loops.Process.Pid, syscall.SIGKILL)
		_ = loops.Wait()
	})
	t.Cleanup(end)
	began := time.Now()
	lab.For(t, 15*time.Second, "the others are quorate", func() error { return checkQuorate(c.others(n)) })
	t.Log(len(c.node(1).rec.Recording().Rings(began)), " rings")
	end()
	t.Log("the ring merged after ", c.awaitRing(20*time.Second, c.nodes...))
	c.checkQuorateSince(began, c.others(n)...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// checkQuorate returns an error unless all the nodes are currently quorate.
func checkQuorate(nodes []*node) error {
	for _, n := range nodes {
		if v := n.rec.View(); v.Gone || !v.Quorate {
			return fmt.Errorf("%s is not quorate (daemon gone: %t, quorate: %t)", n, v.Gone, v.Quorate)
		}
	}
	return nil
}

// This test makes a daemon run out of memory, so the kernel kills the daemon. After a restart, the daemon must
// rejoin the ring. See fault T6 in docs/design/messaging-faults.md.
func TestDaemonRejoinsAfterOOMKill(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	n := c.node(2)
	began := time.Now()
	n.setCgroupLimit(memory, "memory.limit_in_bytes", strconv.Itoa(n.residentBytes()/2&^4095))
	slow := c.join(c.node(1), "oom") // sends large messages to use up the memory
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for n.running() && ctx.Err() == nil {
		if err := slow.Multicast(ctx, make([]byte, 1<<20)); err != nil {
			break
		}
	}
	lab.Until(t, formLimit, "the daemon is killed", func() error {
		if n.running() {
			return fmt.Errorf("the daemon is still running and uses %d bytes", n.residentBytes())
		}
		return nil
	})
	n.setCgroupLimit(memory, "memory.limit_in_bytes", "-1")
	n.start()
	t.Log("the ring merged after ", c.awaitRing(2*healLimit, c.nodes...))
	c.checkQuorateSince(began, c.node(3))
	c.runFinalChecks(c.nodes...)
}

// This test makes a daemon run out of file descriptors. The ring must not change, and the daemon must keep serving
// its existing clients. New clients must be able to connect once descriptors are available again. See fault T8 in
// docs/design/messaging-faults.md.
func TestDaemonSurvivesFileDescriptorExhaustion(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	n := c.node(1)
	c.checkUndisturbed(func() {
		pid := n.cmd.Process.Pid
		open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		must(t, err)
		var old unix.Rlimit
		must(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &old))
		must(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: uint64(len(open)), Max: old.Max}, nil))
		var waiting []net.Conn
		for range 200 {
			if conn, err := net.DialTimeout("unix", n.socket(), time.Second); err == nil {
				waiting = append(waiting, conn)
			}
		}
		c.awaitProgress(formLimit, c.nodes...)
		before := cpuTime(t, pid)
		<-time.After(2 * time.Second)
		if used := cpuTime(t, pid) - before; used > time.Second {
			t.Errorf("the daemon used %v of CPU time in 2 s while it had no descriptors", used)
		}
		must(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &old, nil))
		for _, w := range waiting {
			_ = w.Close()
		}
		c.join(n, "after")
	})
	c.runFinalChecks(c.nodes...)
}

// cpuTime returns the CPU time that a process has used.
func cpuTime(t *testing.T, pid int) time.Duration {
	t.Helper()
	var clock unix.Timespec
	// Compute the ID of the process's CPU-time clock from its PID, as clock_getcpuclockid(3) does.
	must(t, unix.ClockGettime(int32(^pid<<3|2), &clock))
	return time.Duration(clock.Nano())
}

// This test checks that clients that never read their messages do not block other clients. A thousand such clients
// join process groups on node1, and node2 sends many messages to one of those groups. See fault T10 in
// docs/design/messaging-faults.md.
func TestSlowClientsDoNotBlockOtherClients(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.checkUndisturbed(func() {
		b, err := client.Dial(c.node(1).socket())
		must(t, err)
		defer b.Close()
		for k := range 1000 {
			_, err := b.Join(t.Context(), fmt.Sprintf("group%d", k%100))
			must(t, err)
		}
		sender := c.join(c.node(2), "group7")
		for range 2000 { // the group has ten clients on node1, and none of them reads
			must(t, sender.Multicast(t.Context(), make([]byte, 8<<10)))
		}
		c.awaitProgress(formLimit, c.nodes...)
		if rss := c.node(1).residentBytes(); rss > 1<<30 {
			t.Errorf("the daemon uses %d MiB", rss>>20)
		} else {
			t.Logf("%d MiB", rss>>20)
		}
	})
	c.runFinalChecks(c.nodes...)
}

// A tool must not hang if its daemon has been suspended with SIGSTOP.
// See fault P2 in docs/design/messaging-faults.md.
func TestToolsDoNotHangOnStoppedDaemon(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	n := c.node(1)
	must(t, n.cmd.Process.Signal(syscall.SIGSTOP))
	began := time.Now()
	if out, code := n.runTool("corosync-quorumtool", "-s"); code == 0 {
		t.Errorf("the tool succeeded although the daemon is stopped:\n%s", out)
	}
	if took := time.Since(began); took > 15*time.Second {
		t.Errorf("the tool waited for %v", took)
	}
	must(t, n.cmd.Process.Signal(syscall.SIGCONT))
	c.awaitRing(2*healLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}
