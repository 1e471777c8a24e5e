// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// With shared mount propagation, a file system that is mounted below the source of a bind mount also
// appears below the bind mount, as a copy. Unmounting that copy would unmount the original too.

// ownSubmounts returns the file systems that were mounted directly under a bind mount, in unmount order. It omits
// the submounts that the kernel propagated to the bind mount from elsewhere. The result hasCopies reports whether
// any submount was omitted.
//
// The kernel also propagates a copy of each returned mount to the bind mount's source directory. The caller must
// unmount the returned mounts while propagation is still enabled. Otherwise those copies would stay mounted and
// keep their disks in use.
func ownSubmounts(list []mount, bind mount) (own []mount, hasCopies bool) {
	above := mountsAbove(list, bind)
	for _, m := range above {
		if isCopy(list, m) {
			continue
		}
		for _, o := range append(mountsAbove(list, m), m) {
			if !slices.Contains(own, o) {
				own = append(own, o)
			}
		}
	}
	return own, len(own) < len(above)
}

// isCopy reports whether the kernel created m by mount propagation. It assumes so if m duplicates an older mount:
// both expose the same files, and both are attached to the same directory of the same parent file system.
func isCopy(list []mount, m mount) bool {
	place := func(m mount) string {
		parent := mountByID(list, m.parent)
		return parent.device + filepath.Join(parent.root, strings.TrimPrefix(m.dir, parent.dir))
	}
	return slices.ContainsFunc(list[:slices.Index(list, m)], func(o mount) bool {
		return o.device == m.device && o.root == m.root && place(o) == place(m)
	})
}

// isolate makes a bind mount private, so that unmounting its submounts does not affect its source.
//
// Once a bind mount is private, unmounting its submounts has no effect on other mount namespaces, such as those of
// systemd services. The submounts would remain in those namespaces and keep the bind mount busy. This function
// therefore first detaches the submounts in every namespace to which the kernel will propagate the unmount of the
// bind mount.
func (c *Call) isolate(bind mount) error {
	for _, v := range otherMountViews() {
		m, mounted := mountAt(v.mounts, bind.dir)
		if !mounted || m.device != bind.device || m.root != bind.root || !mountByID(v.mounts, m.parent).propagates {
			continue
		}
		err := v.enter(func() error { return unmountAbove(v.mounts, m, unix.MNT_DETACH) })
		// Only log the error. If a submount remains, it is unmounted later, when the cluster stops the resource
		// that owns the submount's disk.
		if err != nil {
			c.log("cannot unmount %s in the namespace of process %s: %v", m.dir, filepath.Base(v.proc), err)
		}
	}
	return makePrivate(bind.dir)
}
