// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// The outer file system fails to start, because the inner one is already mounted below its mount point. The
// cluster then stops the outer resource, and that stop must not unmount the inner file system.
func TestStoppingUnmountedFilesystemKeepsMountsBelowIt(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	tmpfsOn := func(dir string) *resource {
		return newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "tmpfs", "directory": dir, "fstype": "tmpfs"})
	}
	inner, outer := tmpfsOn(filepath.Join(dir, "db")), tmpfsOn(dir)
	inner.want("start", agents.OK)
	defer inner.run("stop", 0)
	outer.want("monitor", agents.NotRunning)
	outer.want("start", agents.GenericError)
	outer.want("stop", agents.OK)
	inner.want("monitor", agents.OK)
}

// A failed file system returns an error for any access to its mount point, but it is still mounted. The
// stop must find and unmount it, even if the configured path contains a symbolic link.
func TestStopUnmountsFailedFilesystemBehindSymlink(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "data")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	mountFailedFilesystem(t, dir)
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "disk", "directory": link, "fstype": "fuse"})
	r.want("monitor", agents.OK)
	r.want("stop", agents.OK)
	if isMounted(t, dir) {
		t.Error("the file system is still mounted")
	}
}

// The configured directory lies inside a failed file system, so its path cannot be resolved. Every action must fail.
// The path could contain a symbolic link to any mount point, so the agent cannot tell whether the resource is
// mounted.
func TestFilesystemWithUnreadablePathIsNotReportedAsStopped(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	mountFailedFilesystem(t, dir)
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "tmpfs", "directory": dir + "/data", "fstype": "tmpfs"})
	for _, action := range []string{"monitor", "start", "stop"} {
		r.want(action, agents.GenericError)
	}
}

// The resource's file system hides an older mount. The stop must not unmount that older mount too.
func TestFilesystemStopKeepsMountHiddenBeneathIt(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := t.TempDir()
	hidden := filepath.Join(dir, "db")
	if err := os.Mkdir(hidden, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{hidden, dir} {
		if err := unix.Mount("tmpfs", target, "tmpfs", 0, ""); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Unmount(target, unix.MNT_DETACH) })
	}
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": "tmpfs", "directory": dir, "fstype": "tmpfs"})
	r.want("stop", agents.OK)
	if isMounted(t, dir) || !isMounted(t, hidden) {
		t.Errorf("the resource is mounted: %t; the hidden file system is mounted: %t", isMounted(t, dir), isMounted(t, hidden))
	}
}

// The device file of a disk disappears when the disk is disconnected. The stop must still unmount the
// disk's bind mounts, because they would keep the file system active.
func TestFilesystemStopUnmountsBindMountsOfMissingDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir, view, device := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "disk")
	if err := os.Symlink(createLoopDevice(t, t.TempDir()), device); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(unix.Mount(device, dir, "ext2", 0, ""), unix.Mount(dir, view, "", unix.MS_BIND, ""), os.Remove(device)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(view, unix.MNT_DETACH) })
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{"device": device, "directory": dir, "fstype": "ext2"})
	r.want("stop", agents.OK)
	if isMounted(t, view) {
		t.Error("the bind mount is still mounted")
	}
}

// mountFailedFilesystem mounts a FUSE file system without a daemon. It fails every access, like XFS
// after an I/O error.
func mountFailedFilesystem(t *testing.T, dir string) {
	t.Helper()
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skipf("FUSE is not available: %v", err)
	}
	err = unix.Mount("disk", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd))
	_ = unix.Close(fd)
	if err != nil {
		t.Skipf("FUSE is not available: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
}

func isMounted(t *testing.T, dir string) bool {
	t.Helper()
	list, err := readMounts()
	if err != nil {
		t.Fatal(err)
	}
	_, mounted := mountAt(list, dir)
	return mounted
}

// Stopping one IP address must not remove the other addresses in its subnet. Unless promote_secondaries is set, Linux
// deletes a subnet's secondary addresses together with the primary one.
func TestStoppingIPAddressKeepsOtherAddressesInSubnet(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, nic := range []string{"all", "eth0"} { // Disable promote_secondaries, as the kernel does by default.
		if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+nic+"/promote_secondaries", []byte("0"), 0o644); err != nil {
			t.Skipf("cannot change the network settings: %v", err)
		}
	}
	address := func(ip string) *resource {
		params := map[string]string{"ip": ip, "nic": "eth0", "cidr_netmask": "24", "arp_count": "1", "arp_bg": "no"}
		return newResource(t, shippedScript, "heartbeat", "IPaddr2", params)
	}
	first, second := address("198.51.100.7"), address("198.51.100.8")
	first.want("start", agents.OK)
	second.want("start", agents.OK)
	first.want("stop", agents.OK)
	second.want("monitor", agents.OK)
}
