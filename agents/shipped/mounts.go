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
)

// A mount is a line of /proc/self/mountinfo.
type mount struct {
	id                  int
	device              string // major:minor of the file system
	root                string // the folder of the file system that is mounted
	dir, fstype, source string
	options             string
}

// mounts returns the mount table, in the order in which the mounts were made.
func mounts() ([]mount, error) {
	infos, err := mountinfo.GetMounts(nil)
	return toMounts(infos), err
}

func toMounts(infos []*mountinfo.Info) []mount {
	list := make([]mount, 0, len(infos))
	for _, info := range infos {
		list = append(list, mount{
			id:      info.ID,
			device:  fmt.Sprintf("%d:%d", info.Major, info.Minor),
			root:    info.Root,
			dir:     info.Mountpoint,
			fstype:  info.FSType,
			source:  info.Source,
			options: info.Options,
		})
	}
	return list
}

// at returns the topmost mount on dir.
func at(list []mount, dir string) (mount, bool) {
	for _, m := range slices.Backward(list) {
		if m.dir == dir {
			return m, true
		}
	}
	return mount{}, false
}

// under reports whether path is dir or lies in it.
func under(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// views lists the mounts elsewhere that show files of what is mounted as m, with
// what is mounted inside them, the one to unmount first first. Those made before m
// do not come from it.
func views(list []mount, m mount) []mount {
	var found []mount
	after := list[slices.IndexFunc(list, func(o mount) bool { return o.id == m.id })+1:]
	for _, v := range slices.Backward(after) {
		if v.device == m.device && under(v.root, m.root) && !under(v.dir, m.dir) && v.dir != "/" {
			found = append(found, below(after, v.dir)...)
		}
	}
	return found
}

// below lists the mounts on dir and under it, the one to unmount first first.
func below(list []mount, dir string) []mount {
	var found []mount
	for _, m := range slices.Backward(list) {
		if under(m.dir, dir) {
			found = append(found, m)
		}
	}
	return found
}

// usersOf lists the processes that have a file or folder at or under dir open,
// mapped, or as their place. It goes by paths: by devices, a bind mount's users
// would be those of the whole file system. In another mount namespace (a
// container) the same path may be another folder, so that there the device must
// be the same as well.
func usersOf(dir string, self int) []int {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return nil
	}
	u := user{dir: dir, devices: devicesOf(dir)}
	spared := ancestors(self)
	var pids []int
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid <= 1 || spared[pid] {
			continue
		}
		proc := filepath.Join("/proc", e.Name())
		ns, err := os.Readlink(filepath.Join(proc, "ns/mnt"))
		if err == nil && u.is(proc, ns == own) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// devicesOf are the numbers of the file systems mounted at and under dir.
func devicesOf(dir string) map[uint64]bool {
	devices := map[uint64]bool{}
	list, err := mounts()
	if err != nil {
		return devices
	}
	for _, m := range below(list, dir) {
		if dev, ok := device(m.dir); ok {
			devices[dev] = true
		}
	}
	return devices
}

// device is the number of the file system that path is on. It does not ask
// another machine that may be gone.
func device(path string) (uint64, bool) {
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &st); err != nil {
		return 0, false
	}
	return unix.Mkdev(st.Dev_major, st.Dev_minor), true
}

// ancestors are this process and those that wait for it.
func ancestors(pid int) map[int]bool {
	m := map[int]bool{}
	for range 64 {
		if pid <= 0 || m[pid] {
			break
		}
		m[pid] = true
		b, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
		if err != nil {
			break
		}
		s := string(b)
		f := strings.Fields(s[strings.LastIndexByte(s, ')')+1:])
		if len(f) < 2 {
			break
		}
		pid, _ = strconv.Atoi(f[1])
	}
	return m
}

// A user is what makes a process one.
type user struct {
	dir     string
	devices map[uint64]bool
}

func (u user) under(path string) bool {
	return path == u.dir || strings.HasPrefix(path, u.dir+"/")
}

// is reports whether the process uses the mount.
func (u user) is(proc string, sameNamespace bool) bool {
	at := func(link string) bool {
		p, err := os.Readlink(link)
		if err != nil || !u.under(p) {
			return false
		}
		if sameNamespace {
			return true
		}
		dev, ok := device(link)
		return ok && u.devices[dev]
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
	return sameNamespace && u.maps(proc)
}

// maps reports whether the process has a file of the mount mapped.
func (u user) maps(proc string) bool {
	b, err := os.ReadFile(filepath.Join(proc, "maps"))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(b)) {
		if i := strings.IndexByte(line, '/'); i >= 0 && u.under(strings.TrimSuffix(strings.TrimSpace(line[i:]), " (deleted)")) {
			return true
		}
	}
	return false
}
