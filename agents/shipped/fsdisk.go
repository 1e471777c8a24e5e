// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Containers and other mount namespaces can have private copies of a mount, and unmounting the original
// does not remove them. While such a copy exists, the file system is active, and no other node may mount
// the disk.

// A disk is the block device of a file system that is being stopped.
type disk struct {
	file   string // the device file, which may be gone
	device string // major:minor of the file system in the mount table
	root   string // the resource's directory within the disk's file system; "" if no state file records it
	// wasMounted is set if the resource has mounted the disk, or has recorded the disk in a state file. If the device
	// is still busy after the unmount, the stop fails only if wasMounted is set. If the resource never mounted the
	// disk, the device might be busy for an unrelated reason, for example because it belongs to a volume group.
	wasMounted bool
	// These two fields list mount namespaces in which the disk could not be unmounted because the kernel had
	// locked the mount. The first field lists the namespaces in which the latest attempt failed. The second lists
	// those in which the latest two attempts both failed.
	refusing, stuck []string
}

// findDisk returns the disk that holds a file system. It returns nil if there is no such disk, for example for a
// bind mount. It returns the disk even if the file system is not mounted in this mount namespace, because an
// interrupted stop might have left the disk mounted in other namespaces.
func (c *Call) findDisk(f filesystem, list []mount) *disk {
	if f.isBindMount() || f.isVirtual() {
		return nil
	}
	m, mounted := mountAt(list, f.dir)
	if d := c.claimedDisk(f); d != nil {
		if mounted && d.isSourceOf(m) {
			d.device = m.device // For Btrfs, the mount table's device number differs from that of the disk.
		}
		return d
	}
	if mounted && m.holdsDisk() {
		return &disk{file: m.source, device: m.device, wasMounted: true}
	}
	return f.configuredDisk()
}

// blockDevice returns the major:minor of a block device file, or "" for any other path.
func blockDevice(file string) string {
	var st unix.Stat_t
	if !strings.HasPrefix(file, "/dev/") || unix.Stat(file, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFBLK {
		return ""
	}
	return fmt.Sprintf("%d:%d", unix.Major(st.Rdev), unix.Minor(st.Rdev))
}

// isSourceOf reports whether m is a mount of the disk. A Btrfs mount is matched by its source device,
// because the mount table does not give the disk's device number for Btrfs.
func (d *disk) isSourceOf(m mount) bool {
	return m.device == d.device || m.fstype == "btrfs" && blockDevice(m.source) == d.device
}

// The release method unmounts the disk in all other mount namespaces. It returns "" on success, and otherwise the
// reason why the disk is still mounted. The method does nothing if the disk is still mounted in the current
// namespace, for example as another Btrfs subvolume. Such a remaining mount does not belong to the resource.
func (d *disk) release() (why string, err error) {
	list, err := readMounts()
	if err != nil || slices.ContainsFunc(list, d.isSourceOf) {
		return "", err
	}
	if d.tryExclusiveOpen() == nil {
		return "", nil
	}
	var refusing []string
	for _, v := range otherMountViews() {
		if err := d.unmountIn(v); err != nil {
			why = fmt.Sprintf("%s is still mounted in the namespace of process %s: %v", d.file, filepath.Base(v.proc), err)
			if errors.Is(err, unix.EINVAL) {
				refusing = append(refusing, v.ns)
			}
		}
	}
	// Treat a namespace's mount as locked only after two consecutive unmount attempts have failed. One failure is
	// ambiguous, because the kernel returns the same error for a locked mount and for a mount that has just
	// disappeared.
	d.stuck = slices.DeleteFunc(d.refusing, func(ns string) bool { return !slices.Contains(refusing, ns) })
	d.refusing = refusing
	if why == "" && d.wasMounted && errors.Is(d.tryExclusiveOpen(), unix.EBUSY) {
		why = d.file + " is still in use, either after a lazy unmount or in a mount namespace that has no processes"
	}
	return why, nil
}

// tryExclusiveOpen returns EBUSY if the disk is mounted anywhere.
func (d *disk) tryExclusiveOpen() error {
	if blockDevice(d.file) == "" {
		return unix.ENOTBLK
	}
	fd, err := unix.Open(d.file, unix.O_RDONLY|unix.O_EXCL|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// unmountIn unmounts the disk in another mount namespace.
func (d *disk) unmountIn(v mountView) error {
	copies := slices.DeleteFunc(slices.Clone(v.mounts), func(m mount) bool { return !d.isSourceOf(m) })
	if slices.ContainsFunc(copies, func(m mount) bool { return m.dir == "/" }) {
		return errors.New("the disk is the root file system of that namespace")
	}
	left := v.mounts
	for _, m := range slices.Backward(copies) {
		if !slices.Contains(left, m) {
			continue
		}
		if err := v.enter(func() error { return unmountTree(left, m, 0) }); err != nil {
			return err
		}
		gone := append(mountsAbove(left, m), m)
		left = slices.DeleteFunc(left, func(o mount) bool { return slices.Contains(gone, o) })
	}
	return nil
}

// The users method returns the processes that use a file on the disk, in any mount namespace and under any path. It
// also returns every process of a namespace in which the kernel has locked the disk's mount. A mount is locked if a
// user namespace has inherited it. The only way to remove a locked mount is to end every process in its namespace.
func (d *disk) users() []int {
	mounts := map[int]bool{}
	for _, v := range otherMountViews() {
		for _, m := range v.mounts {
			mounts[m.id] = d.isSourceOf(m)
		}
	}
	isOnDisk := func(link string) bool {
		var st unix.Statx_t
		if unix.Statx(unix.AT_FDCWD, link, unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID, &st) != nil {
			return false
		}
		return fmt.Sprintf("%d:%d", st.Dev_major, st.Dev_minor) == d.device || st.Mask&unix.STATX_MNT_ID != 0 && mounts[int(st.Mnt_id)]
	}
	spared := ancestors(os.Getpid())
	stuck := slices.DeleteFunc(slices.Clone(d.stuck), func(ns string) bool { return ns == namespaceOf("/proc/1") })
	var pids []int
	for _, proc := range processDirs() {
		pid, _ := strconv.Atoi(filepath.Base(proc))
		links, _ := filepath.Glob(proc + "/fd/*")
		links = append(links, proc+"/cwd", proc+"/root", proc+"/exe")
		isStuck := slices.Contains(stuck, namespaceOf(proc))
		if pid > 1 && !spared[pid] && (isStuck || slices.ContainsFunc(links, isOnDisk) || d.isMappedBy(proc)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// isMappedBy reports whether a process has memory-mapped a file on the disk.
func (d *disk) isMappedBy(proc string) bool {
	var major, minor int
	if _, err := fmt.Sscanf(d.device, "%d:%d", &major, &minor); err != nil {
		return false
	}
	device := fmt.Sprintf("%02x:%02x", major, minor)
	text, _ := os.ReadFile(filepath.Join(proc, "maps")) // The process may have exited.
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 3 && fields[3] == device {
			return true
		}
	}
	return false
}
