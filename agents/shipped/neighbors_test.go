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

// This test checks that stopping an unmounted Filesystem resource does not unmount other file systems below its
// mount point. The resource "inner" has its mount point below that of the resource "outer", and is started first.
// The start of "outer" therefore fails, and "outer" is then stopped. That stop must not unmount "inner".
func TestStopOfUnmountedFilesystemPreservesNestedMounts(t *testing.T) {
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

// This test checks that a stop finds and unmounts a failed file system, even if the configured path contains a
// symbolic link. A failed file system is still mounted, but returns an error for any access to its mount point.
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

// This test checks that every action fails if the configured directory lies inside a failed file system. The agent
// cannot resolve such a path. The path could contain a symbolic link to any mount point, so the agent cannot tell
// whether the resource is mounted.
func TestFilesystemActionsFailIfPathIsUnreadable(t *testing.T) {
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

// This test checks that a stop unmounts only the resource's own file system. An older mount is hidden beneath the
// resource's file system, and must still be mounted after the stop.
func TestFilesystemStopPreservesHiddenMount(t *testing.T) {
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

// This test checks that a stop unmounts the bind mounts of a disk whose device file has disappeared, as happens
// when the disk is disconnected. If the bind mounts remained, they would keep the file system active.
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

// mountFailedFilesystem mounts a FUSE file system without a daemon. Every access to that file system fails, as it
// does on XFS after an I/O error.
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

// This test checks that stopping one IP address does not remove the other addresses in the same subnet. Unless
// promote_secondaries is set, Linux deletes a subnet's secondary addresses together with the primary address.
func TestIPaddr2StopKeepsOtherAddressesInSubnet(t *testing.T) {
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
