// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/procstate"
)

// A mount is an entry in the mount table.
type mount struct {
	id, parent          int
	device              string // major:minor of the file system
	root                string // directory within the file system that is the root of the mount
	dir, fstype, source string
	options             string
	propagates          bool // the mount is shared or a slave
}

// readMounts returns the mount table, in the order in which the mounts were made.
func readMounts() ([]mount, error) {
	infos, err := mountinfo.GetMounts(nil)
	return toMounts(infos), err
}

func toMounts(infos []*mountinfo.Info) []mount {
	list := make([]mount, 0, len(infos))
	for _, info := range infos {
		list = append(list, mount{
			id:      info.ID,
			parent:  info.Parent,
			device:  fmt.Sprintf("%d:%d", info.Major, info.Minor),
			root:    info.Root,
			dir:     info.Mountpoint,
			fstype:  info.FSType,
			source:  info.Source,
			options: info.Options,

			propagates: strings.Contains(info.Optional, "shared:") || strings.Contains(info.Optional, "master:"),
		})
	}
	return list
}

// mountAt returns the topmost file system mounted on dir.
func mountAt(list []mount, dir string) (mount, bool) {
	for _, m := range slices.Backward(list) {
		if m.dir == dir {
			return m, true
		}
	}
	return mount{}, false
}

// isUnder reports whether path is dir or is inside dir.
func isUnder(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// bindMountsOf returns the bind mounts that expose the files of mount m elsewhere. The result
// includes their submounts and is in unmount order. A bind mount is always newer than its source,
// so only the mounts made after m are searched.
func bindMountsOf(list []mount, m mount) []mount {
	var found []mount
	after := list[slices.IndexFunc(list, func(o mount) bool { return o.id == m.id })+1:]
	for _, v := range slices.Backward(after) {
		if v.device == m.device && isUnder(v.root, m.root) && !isUnder(v.dir, m.dir) && v.dir != "/" {
			found = append(found, mountsOn(after, v.dir)...)
		}
	}
	return found
}

// mountsUnder returns the mounts at and below dir, in unmount order.
func mountsUnder(list []mount, dir string) []mount {
	var found []mount
	for _, m := range slices.Backward(list) {
		if isUnder(m.dir, dir) {
			found = append(found, m)
		}
	}
	return found
}

// mountsOn returns the mounts at the directory dir and all of their submounts, in unmount order. A submount is a mount
// that is attached, directly or indirectly, to a mount at dir. Other mounts are omitted even if their paths are below
// dir.
func mountsOn(list []mount, dir string) []mount {
	under := mountsUnder(list, dir)
	found := map[int]bool{}
	// Repeat until nothing new is found, because a mount that was moved can be listed before its parent.
	for before := -1; len(found) > before; {
		before = len(found)
		for _, m := range under {
			if m.dir == dir || found[m.parent] {
				found[m.id] = true
			}
		}
	}
	return slices.DeleteFunc(under, func(m mount) bool { return !found[m.id] })
}

// mountByID returns the mount with the given ID, or the zero mount.
func mountByID(list []mount, id int) mount {
	if i := slices.IndexFunc(list, func(m mount) bool { return m.id == id }); i >= 0 {
		return list[i]
	}
	return mount{}
}

// mountsAbove returns the mounts that are attached to m, directly or indirectly, in unmount order.
func mountsAbove(list []mount, m mount) []mount {
	var found []mount
	for _, o := range slices.Backward(list) {
		if o.parent == m.id && o.id != m.id {
			found = append(append(found, mountsAbove(list, o)...), o)
		}
	}
	return found
}

// holdsDisk reports whether the mounted file system is on a disk. It returns true if the major device number is
// nonzero, or if the source is a block device file. Both checks are needed, because a disconnected disk has no device
// file, and Btrfs always has the major number 0.
func (m mount) holdsDisk() bool { return !strings.HasPrefix(m.device, "0:") || m.isOnBlockDevice() }

// processesUsing returns the processes that use a path at or below dir. The path can be an open file, a mapped file, a
// Unix socket, or the working or root directory of the process.
//
// The function compares paths instead of devices, because the directory might be a bind mount. In that case, a
// comparison of devices would match every process that uses the underlying file system. However, the same path can
// name a different directory in another mount namespace, such as a container. For a process in another namespace,
// both the path and the device must therefore match.
func processesUsing(dir string, self int) []int {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return nil
	}
	u := usageCheck{dir: dir, devices: devicesOf(dir)}
	u.sockets = u.boundSockets()
	spared := ancestors(self)
	var pids []int
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid <= 1 || spared[pid] {
			continue
		}
		proc := filepath.Join("/proc", e.Name())
		ns, err := os.Readlink(filepath.Join(proc, "ns/mnt"))
		if err == nil && u.isUsedBy(proc, ns == own) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// devicesOf returns the device numbers of the file systems mounted at and below dir.
func devicesOf(dir string) map[uint64]bool {
	devices := map[uint64]bool{}
	list, err := readMounts()
	if err != nil {
		return devices
	}
	for _, m := range mountsUnder(list, dir) {
		if dev, ok := deviceNumber(m.dir); ok {
			devices[dev] = true
		}
	}
	return devices
}

// deviceNumber returns the device number of the file system that contains path. It does not
// contact the server of a network file system, which may be down.
func deviceNumber(path string) (uint64, bool) {
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &st); err != nil {
		return 0, false
	}
	return unix.Mkdev(st.Dev_major, st.Dev_minor), true
}

// ancestors returns the set containing pid and its ancestors.
func ancestors(pid int) map[int]bool {
	m := map[int]bool{}
	for range 64 {
		if pid <= 0 || m[pid] {
			break
		}
		m[pid] = true
		st, err := procstate.ReadStat(pid)
		if err != nil {
			break
		}
		pid = st.Parent
	}
	return m
}

// A usageCheck holds the criteria for deciding whether a process uses a mount.
type usageCheck struct {
	dir     string
	sockets map[string]bool // see [usageCheck.boundSockets]
	devices map[uint64]bool
}

func (u usageCheck) contains(path string) bool {
	return path == u.dir || strings.HasPrefix(path, u.dir+"/")
}

// boundSockets returns the Unix sockets that are bound to paths on the mount, and thus keep it busy. Each key has the
// form "socket:[inode]", as in /proc/PID/fd.
func (u usageCheck) boundSockets() map[string]bool {
	const inodeColumn = 6 // The socket's path comes after this column, and may contain spaces.
	sockets := map[string]bool{}
	for line := range strings.Lines(readText("/proc/net/unix")) {
		fields := strings.Fields(line)
		_, path, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if len(fields) > inodeColumn+1 && u.contains("/"+path) {
			sockets["socket:["+fields[inodeColumn]+"]"] = true
		}
	}
	return sockets
}

// isOnDevice reports whether a link in /proc leads to one of the mounted file systems.
func (u usageCheck) isOnDevice(link string) bool {
	dev, ok := deviceNumber(link)
	return ok && u.devices[dev]
}

// isUsedBy reports whether the process with the given /proc directory uses the mount.
func (u usageCheck) isUsedBy(proc string, sameNamespace bool) bool {
	at := func(link string) bool {
		p, err := os.Readlink(link)
		return err == nil && (u.contains(p) && (sameNamespace || u.isOnDevice(link)) || sameNamespace && u.sockets[p])
	}
	for _, l := range []string{"cwd", "root", "exe"} {
		if at(filepath.Join(proc, l)) {
			return true
		}
	}
	if fds, err := os.ReadDir(filepath.Join(proc, "fd")); err == nil {
		for _, fd := range fds {
			if at(filepath.Join(proc, "fd", fd.Name())) {
				return true
			}
		}
	}
	return u.hasMappedFile(proc, sameNamespace)
}

// hasMappedFile reports whether the process has memory-mapped a file on the mount.
func (u usageCheck) hasMappedFile(proc string, sameNamespace bool) bool {
	b, err := os.ReadFile(filepath.Join(proc, "maps"))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(b)) {
		i := strings.IndexByte(line, '/')
		if i < 0 || !u.contains(strings.TrimSuffix(strings.TrimSpace(line[i:]), " (deleted)")) {
			continue
		}
		// The entries of map_files are named by the address range, without its leading zeros.
		var from, to uint64
		_, _ = fmt.Sscanf(line, "%x-%x", &from, &to)
		if sameNamespace || u.isOnDevice(fmt.Sprintf("%s/map_files/%x-%x", proc, from, to)) {
			return true
		}
	}
	return false
}
