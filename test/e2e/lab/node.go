// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// A Node is one machine of the lab.
type Node struct {
	Name string

	lab   *Lab
	index int
	dir   string // holds the overlay's upper and work directories and its mount point

	mu     sync.Mutex
	leader int // the host PID of the node's PID 1, or 0 while the node is off; guarded by mu
}

const (
	bootTimeout = 30 * time.Second
	bootPoll    = 20 * time.Millisecond
	busyTimeout = 30 * time.Second // how long a file system may stay busy after its processes were killed
)

// Address returns the node's IP address.
func (n *Node) Address() netip.Addr { return NodeAddress(n.index) }

// Root returns the host path of the node's root directory. File systems that are mounted inside the node are not
// visible there.
func (n *Node) Root() string { return filepath.Join(n.dir, "root") }

// Running reports whether the node is powered on.
func (n *Node) Running() bool { return n.pid() != 0 }

func (n *Node) pid() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader
}

// create sets up the node's disk. It overlays the installation on the host's root, and adds the node's own identity
// files.
func (n *Node) create(ctx context.Context) error {
	for _, d := range []string{"upper", "work", "root"} {
		if err := os.MkdirAll(filepath.Join(n.dir, d), 0o755); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
	}
	opts := fmt.Sprintf("lowerdir=%s:/,upperdir=%s,workdir=%s",
		n.lab.layerDir(), filepath.Join(n.dir, "upper"), filepath.Join(n.dir, "work"))
	if err := unix.Mount("overlay", n.Root(), "overlay", 0, opts); err != nil {
		return fmt.Errorf("lab: cannot set up the overlay file system of %s: %w", n.Name, err)
	}
	files := []nodeFile{
		{"/etc/machine-id", 0o444, ""},
		{"/etc/hostname", 0o644, n.Name + "\n"},
		{"/etc/hosts", 0o644, hostsFile(n.lab.opt.Nodes)},
		{WebSource + "/index.html", 0o644, n.Name + "\n"},
	}
	if err := writeFiles(n.Root(), files); err != nil {
		return err
	}
	if err := n.disableHostServices(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(n.Root(), WebRoot), 0o755); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	if _, err := os.Stat(filepath.Join(n.Root(), "usr/lib/sysusers.d/quorate.conf")); err != nil {
		return n.disableJournalRateLimit() // not a Quorate image, so there are no users to create
	}
	// Run the steps that the installer would run on a live machine.
	installSteps := [][]string{
		{"systemd-sysusers", "--root=" + n.Root(), "quorate.conf"},
		{"systemd-tmpfiles", "--root=" + n.Root(), "--create", "quorate.conf"},
	}
	for _, c := range installSteps {
		if out, err := exec.CommandContext(ctx, c[0], c[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("lab: %s: %s: %w\n%s", n.Name, c[0], err, out)
		}
	}
	return n.disableJournalRateLimit()
}

// disableHostServices keeps the services that are enabled on the host from starting when the node boots. They can
// still be started manually.
func (n *Node) disableHostServices() error {
	units := filepath.Join(n.Root(), "etc/systemd/system")
	if err := os.MkdirAll(filepath.Join(n.Root(), "var/log/journal"), 0o755); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	var links []string
	for _, pattern := range []string{units + "/*.wants/*.service", filepath.Join(n.Root(), "etc/rc[0-9S].d/S*")} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		links = append(links, found...)
	}
	for _, f := range links {
		if err := disableAtBoot(f); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
	}
	for _, u := range maskedUnits {
		if err := relink("/dev/null", filepath.Join(units, u)); err != nil {
			return err
		}
	}
	return relink("/lib/systemd/system/multi-user.target", filepath.Join(units, "default.target"))
}

// disableAtBoot keeps a service from starting at boot. The argument is the path of the symbolic link that enables
// the service. If the service is a systemd unit, the function removes the link. If the service is an init script,
// the function renames the link from S… to K…, because update-rc.d would fail if the link were missing.
func disableAtBoot(link string) error {
	if filepath.Ext(link) == ".service" {
		return os.Remove(link)
	}
	return os.Rename(link, filepath.Join(filepath.Dir(link), "K"+filepath.Base(link)[1:]))
}

func relink(to, name string) error {
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("lab: %w", err)
	}
	if err := os.Symlink(to, name); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	return nil
}

// disableJournalRateLimit turns off the journal's rate limit. The limit would drop bursts of messages, which are
// often needed to understand why a test failed.
func (n *Node) disableJournalRateLimit() error {
	return writeFiles(n.Root(), []nodeFile{{
		"/etc/systemd/journald.conf.d/lab.conf", 0o644,
		"[Journal]\nStorage=persistent\nRateLimitIntervalSec=0\nSyncIntervalSec=1s\n",
	}})
}

// resetDisk discards everything that the node has written. The node must be powered off.
func (n *Node) resetDisk(ctx context.Context) error {
	var err error
	for range busyTimeout / bootPoll { // retry until the node's last process has exited, which takes time on a busy machine
		if err = unix.Unmount(n.Root(), 0); err == nil || errors.Is(err, unix.EINVAL) {
			break
		}
		time.Sleep(bootPoll)
	}
	if err != nil && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("lab: %s: unmount: %w", n.Name, err)
	}
	for _, d := range []string{"upper", "work"} {
		if err := os.RemoveAll(filepath.Join(n.dir, d)); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
	}
	return n.create(ctx)
}

// Boot powers the node on with its existing disk, and waits until systemd has finished booting.
func (n *Node) Boot(ctx context.Context) error {
	if n.Running() {
		return fmt.Errorf("lab: %s is already powered on", n.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	sup, err := n.startSupervisor()
	if err != nil {
		return err
	}
	pid, err := n.awaitLeader(ctx, sup)
	if err != nil {
		return err
	}
	if err := n.connect(pid); err != nil {
		return err
	}
	n.mu.Lock()
	n.leader = pid
	n.mu.Unlock()
	for {
		state := strings.TrimSpace(n.Exec(ctx, "systemctl", "is-system-running").Stdout)
		if state == "running" || state == "degraded" {
			break
		}
		if err := pause(ctx, bootPoll); err != nil {
			return fmt.Errorf("lab: %s did not finish booting (%s): %w", n.Name, state, err)
		}
	}
	rules := "table inet lab { chain lossy { type filter hook input priority -10; }; chain block { type filter hook input priority -9; }; }"
	if r := n.Exec(ctx, "nft", rules); r.Code != 0 {
		return fmt.Errorf("lab: %s: nft: %s", n.Name, r)
	}
	return nil
}

// startSupervisor starts systemd-nspawn, which supervises the node's container, in the node's own control groups.
// The function also records the PID of systemd-nspawn for the cleanup process (see [Reap]).
func (n *Node) startSupervisor() (int, error) {
	console, err := os.Create(filepath.Join(n.dir, "console"))
	if err != nil {
		return 0, fmt.Errorf("lab: %w", err)
	}
	defer console.Close()
	groups := makeGroups(n.lab.dir, n.Name)
	const script = `for g; do [ "$g" = -- ] && break; echo $$ >"$g"; done; ` +
		`while [ "$1" != -- ]; do shift; done; shift; exec "$@"`
	args := append([]string{"-c", script, "spawn"}, groups...)
	args = append(args, "--", "systemd-nspawn", "--quiet", "--directory="+n.Root(), "--register=no", "--keep-unit",
		"--machine="+n.Name, "--hostname="+n.Name, "--private-network", "--link-journal=no", "--console=read-only",
		"--capability=CAP_NET_ADMIN,CAP_NET_RAW,CAP_SYS_NICE,CAP_IPC_LOCK,CAP_SYS_BOOT",
		"--system-call-filter=open_by_handle_at", // needed by user-space NFS servers
		"--bind="+n.lab.fence.dir+":/run/lab", "--boot")
	cmd := exec.Command("/bin/sh", args...)
	cmd.Stdout, cmd.Stderr = console, console
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := n.lab.hub.inside(cmd.Start); err != nil { // The node's network inherits a setting from the hub; see newHub.
		return 0, fmt.Errorf("lab: %s: %w", n.Name, err)
	}
	go func() { _ = cmd.Wait() }()
	pid := cmd.Process.Pid
	note := fmt.Sprintf("%d %s\n", pid, startTime(pid))
	if err := os.WriteFile(filepath.Join(n.dir, "supervisor"), []byte(note), 0o644); err != nil {
		return 0, fmt.Errorf("lab: %w", err)
	}
	return pid, nil
}

func (n *Node) awaitLeader(ctx context.Context, supervisor int) (int, error) {
	for {
		for _, c := range children(supervisor) {
			if processName(c) == "systemd" {
				return c, nil
			}
		}
		if err := pause(ctx, bootPoll); err != nil {
			console, _ := os.ReadFile(filepath.Join(n.dir, "console"))
			return 0, fmt.Errorf("lab: %s did not start: %w\n%s", n.Name, err, console)
		}
	}
}

// connect connects the node to the hub and configures its address.
func (n *Node) connect(pid int) error {
	if err := n.lab.hub.addVeth(n.Name, pid); err != nil {
		return err
	}
	ns, err := netns.GetFromPid(pid)
	if err != nil {
		return fmt.Errorf("lab: cannot configure the network of %s: %w", n.Name, err)
	}
	defer ns.Close()
	h, err := netlink.NewHandleAt(ns)
	if err != nil {
		return fmt.Errorf("lab: cannot configure the network of %s: %w", n.Name, err)
	}
	defer h.Close()
	err = errors.Join(setUp(h, "lo"), addAddress(h, "eth0", n.Address().String()+"/24"), setUp(h, "eth0"))
	if err != nil {
		return fmt.Errorf("lab: cannot configure the network of %s: %w", n.Name, err)
	}
	return nil
}

// Kill simulates a power loss by killing all of the node's processes at once. The node's disk is preserved.
func (n *Node) Kill() {
	n.mu.Lock()
	pid := n.leader
	n.leader = 0
	n.mu.Unlock()
	if pid != 0 {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	if n.lab.hub != nil {
		n.lab.hub.unplug(n.Name)
	}
	killSupervisor(filepath.Join(n.dir, "supervisor"))
}

// Halted reports whether a node that is shutting down has finished doing so. Call [Node.Kill] before you boot it again.
func (n *Node) Halted() bool { return startTime(n.pid()) == "" }

// pause waits for d. It returns the context's error if the context is canceled first.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// NewKey returns a random authentication key for a cluster.
func NewKey() []byte {
	key := make([]byte, 256)
	_, _ = rand.Read(key) // never fails
	return key
}
