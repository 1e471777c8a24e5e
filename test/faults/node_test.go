// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/faults/hub"
	"github.com/quorate/quorate/test/faults/judge"
)

// A node is a simulated machine. It has a network namespace with one device per link, a root directory, and the
// processes that run there.
type node struct {
	id    int
	name  string
	c     *cluster
	root  string
	ns    netns.NsHandle
	ports []hub.Port // indexed by link
	rec   *judge.Recorder

	wrap []string // command that wraps the daemon
	args []string // extra arguments for the daemon
	cmd  *exec.Cmd
	dead chan struct{} // closed when cmd has exited
}

// address returns the IP address of node i on a link. The addresses of both links come from ranges that are
// reserved for documentation.
func address(i, link int) netip.Addr {
	if link == 0 {
		return netip.AddrFrom4([4]byte{198, 51, 100, 10 + byte(i)})
	}
	return netip.AddrFrom4([4]byte{203, 0, 113, 10 + byte(i)})
}

func macAddress(i, link int) net.HardwareAddr {
	return net.HardwareAddr{2, 0, 0, 0, byte(link), byte(i)}
}

// runInNamespace runs the given function on a new thread in the node's network
// namespace. The thread exits afterwards.
func (n *node) runInNamespace(do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if err := netns.Set(n.ns); err != nil {
			done <- err
			return
		}
		done <- do()
	}()
	return <-done
}

// createDevices creates the node's devices and adds static neighbor entries for all nodes, so
// that network faults affect only the daemon's packets and not ARP.
func (n *node) createDevices(links, nodes int) error {
	h, err := netlink.NewHandleAt(n.ns)
	if err != nil {
		return err
	}
	defer h.Close()
	lo, err := h.LinkByName("lo")
	if err != nil {
		return err
	}
	if err := h.LinkSetUp(lo); err != nil {
		return err
	}
	for l := range links {
		p, err := n.c.hub.Plug(n.ns, device(l), l, macAddress(n.id, l))
		if err != nil {
			return err
		}
		n.ports = append(n.ports, p)
		if err := n.address(h, l, nodes); err != nil {
			return err
		}
	}
	return nil
}

func device(link int) string { return "eth" + strconv.Itoa(link) }

func (n *node) address(h *netlink.Handle, l, nodes int) error {
	dev, err := h.LinkByName(device(l))
	if err != nil {
		return err
	}
	addr := &netlink.Addr{IPNet: &net.IPNet{IP: address(n.id, l).AsSlice(), Mask: net.CIDRMask(24, 32)}}
	if err := errors.Join(h.LinkSetHardwareAddr(dev, macAddress(n.id, l)), h.AddrReplace(dev, addr), h.LinkSetUp(dev)); err != nil {
		return err
	}
	for i := 1; i <= nodes; i++ {
		if i == n.id {
			continue
		}
		err := h.NeighSet(&netlink.Neigh{
			LinkIndex: dev.Attrs().Index, State: netlink.NUD_PERMANENT,
			IP: address(i, l).AsSlice(), HardwareAddr: macAddress(i, l),
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// write writes the node's configuration files.
func (n *node) write(conf string, key []byte) error {
	etc := filepath.Join(n.root, "etc")
	if err := os.MkdirAll(filepath.Join(etc, "corosync"), 0o755); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(etc, "hostname"), []byte(n.name+"\n"), 0o644),
		os.WriteFile(n.conf(), []byte(conf), 0o644),
		os.WriteFile(filepath.Join(etc, "corosync/authkey"), key, 0o400))
}

func (n *node) conf() string    { return filepath.Join(n.root, "etc/corosync/corosync.conf") }
func (n *node) socket() string  { return filepath.Join(n.root, "run/quorate/messagingd.sock") }
func (n *node) logName() string { return filepath.Join(n.root, "log") }

func (n *node) String() string { return n.name }

func (n *node) environment() []string {
	return []string{
		"PATH=" + n.c.bin + ":/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + n.root, "LANG=C.UTF-8",
		"QUORATE_ROOT=" + n.root, "QUORATE_PROGRAM=" + filepath.Join(n.c.bin, "quorate"),
		"OCF_RA_PATH=" + filepath.Join(n.c.dir, "ocf"), "WITNESS=" + n.c.dir, "WITNESS_NODE=" + n.name,
	}
}

// start empties /run, as a boot does, and starts the node's messaging daemon. If the test cluster's
// "all" option is set, it starts all daemons.
func (n *node) start() {
	n.c.t.Helper()
	if err := os.RemoveAll(filepath.Join(n.root, "run")); err != nil {
		n.c.t.Fatal(err)
	}
	argv := append(append([]string{}, n.wrap...), filepath.Join(n.c.bin, "messagingd"), "--root", n.root)
	if n.c.all {
		argv = append(append([]string{}, n.wrap...), filepath.Join(n.c.bin, "quorate"), "run", "--root", n.root)
	}
	argv = append(argv, n.args...)
	log, err := os.OpenFile(n.logName(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		n.c.t.Fatal(err)
	}
	defer log.Close()
	// Start the daemon through a shell that first moves itself into the node's cgroups, so that every process of
	// the node belongs to those cgroups.
	script := `for g; do [ "$g" = -- ] && break; echo $$ >"$g"; done; while [ "$1" != -- ]; do shift; done; shift; exec "$@"`
	args := append([]string{"-c", script, "start"}, n.createCgroups()...)
	n.cmd = exec.Command("/bin/sh", append(append(args, "--"), argv...)...)
	n.cmd.Dir, n.cmd.Env, n.cmd.Stdout, n.cmd.Stderr = n.root, n.environment(), log, log
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := n.runInNamespace(n.cmd.Start); err != nil {
		n.c.t.Fatalf("%s: %v", n, err)
	}
	n.dead = make(chan struct{})
	go func(cmd *exec.Cmd, dead chan struct{}) {
		_ = cmd.Wait()
		close(dead)
	}(n.cmd, n.dead)
}

// running reports whether the started process is still alive.
func (n *node) running() bool {
	if n.dead == nil {
		return false
	}
	select {
	case <-n.dead:
		return false
	default:
		return true
	}
}

// The cgroup controllers that a node uses.
const (
	freezer = "freezer"
	cpu     = "cpu"
	memory  = "memory"
)

// cgroupPath returns the path of the node's cgroup for one cgroup controller.
//
// The node's CPU and freezer cgroups are nested inside the cgroups of the test process, so the nodes are throttled or
// frozen whenever the test process is. This matters because the test process forwards the nodes' packets. If the test
// process were paused while the nodes kept running, the nodes would see a network outage.
func (n *node) cgroupPath(kind string) string {
	within := ""
	if kind != memory {
		within = ownGroup(kind)
	}
	return filepath.Join("/sys/fs/cgroup", kind, within, filepath.Base(n.c.dir), n.name)
}

// ownGroup returns this process's cgroup for a controller.
func ownGroup(kind string) string {
	text, _ := os.ReadFile("/proc/self/cgroup")
	for line := range strings.Lines(string(text)) {
		if _, group, ok := strings.Cut(strings.TrimSpace(line), ":"+kind+":"); ok {
			return group
		}
	}
	return ""
}

// createCgroups creates a cgroup for the node in each available cgroup controller, and returns
// the paths of the cgroup.procs files.
func (n *node) createCgroups() []string {
	var out []string
	for _, kind := range []string{freezer, cpu, memory} {
		if _, err := os.Stat(filepath.Join("/sys/fs/cgroup", kind, "cgroup.procs")); err != nil {
			continue
		}
		if err := os.MkdirAll(n.cgroupPath(kind), 0o755); err == nil {
			out = append(out, filepath.Join(n.cgroupPath(kind), "cgroup.procs"))
		}
	}
	return out
}

// processes returns the PIDs of the node's daemons with the given name, or of all its
// processes if name is empty.
func (n *node) processes(name string) []int { return bare.Processes(n.root, name) }

// powerOff simulates a power failure by freezing all processes of the node and then
// killing them.
func (n *node) powerOff() {
	n.freeze(true)
	for _, p := range n.processes("") {
		_ = syscall.Kill(p, syscall.SIGKILL)
	}
	n.freeze(false)
	for range 20 {
		left := n.processes("")
		if len(left) == 0 {
			break
		}
		for _, p := range left {
			_ = syscall.Kill(p, syscall.SIGKILL)
		}
		<-time.After(time.Millisecond)
	}
	if n.dead != nil {
		<-n.dead
	}
}

// freeze freezes or thaws all processes of the node at once.
func (n *node) freeze(yes bool) {
	state := "THAWED"
	if yes {
		state = "FROZEN"
	}
	_ = os.WriteFile(filepath.Join(n.cgroupPath(freezer), "freezer.state"), []byte(state), 0o644)
}

// runTool runs a tool on the node and returns its output and exit code.
func (n *node) runTool(argv ...string) (string, int) {
	n.c.t.Helper()
	ctx, cancel := context.WithTimeout(n.c.t.Context(), 20*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(n.c.bin, "quorate"), argv...)
	cmd.Dir, cmd.Env = n.root, n.environment()
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := n.runInNamespace(cmd.Start)
	if err == nil {
		_ = cmd.Wait()
	}
	if cmd.ProcessState == nil {
		n.c.t.Fatalf("%s: %v: %v", n, argv, err)
	}
	return out.String(), cmd.ProcessState.ExitCode()
}

// command runs an arbitrary program in the node's network namespace.
func (n *node) command(argv ...string) (string, error) {
	cmd := exec.CommandContext(n.c.t.Context(), argv[0], argv[1:]...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := n.runInNamespace(cmd.Start); err != nil {
		return "", err
	}
	err := cmd.Wait()
	return out.String(), err
}

// takeAddressOf configures this node with the IP address of another node.
func (n *node) takeAddressOf(other *node) error {
	h, err := netlink.NewHandleAt(n.ns)
	if err != nil {
		return err
	}
	defer h.Close()
	dev, err := h.LinkByName(device(0))
	if err != nil {
		return err
	}
	old, err := h.AddrList(dev, netlink.FAMILY_V4)
	if err != nil {
		return err
	}
	for _, a := range old {
		if err := h.AddrDel(dev, &a); err != nil {
			return err
		}
	}
	return h.AddrAdd(dev, &netlink.Addr{IPNet: &net.IPNet{IP: address(other.id, 0).AsSlice(), Mask: net.CIDRMask(24, 32)}})
}

// cmapValue returns the value of a cmap key on the node, or "" if it cannot be read.
func (n *node) cmapValue(name string) string {
	n.c.t.Helper()
	out, code := n.runTool("corosync-cmapctl", "-g", name)
	_, value, ok := strings.Cut(strings.TrimSpace(out), " = ")
	if code != 0 || !ok {
		return ""
	}
	return value
}

func ids(nodes []*node) []messaging.NodeID {
	var out []messaging.NodeID
	for _, n := range nodes {
		out = append(out, messaging.NodeID(n.id))
	}
	return out
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
