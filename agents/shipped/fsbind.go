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

// ownSubmounts returns the submounts of a bind mount, in unmount order. It includes only the file systems that were
// originally mounted below the bind mount's path. It omits the copies that mount propagation has added there, and its
// second result reports whether there are any such copies.
//
// Mount propagation has copied each returned mount to the bind mount's source directory. The caller must unmount the
// returned mounts while propagation is still enabled, so that those copies are unmounted too. A copy that stayed
// mounted would keep its disk in use.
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

// isCopy reports whether the kernel created the mount m by mount propagation. A mount is assumed to be such a copy
// if it duplicates an older mount. Two mounts are duplicates if they expose the same files and are attached to the
// same directory of the same parent file system.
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
// therefore first detaches the submounts in the other namespaces. It changes only those namespaces that will also lose
// the bind mount, through propagation, when the caller unmounts it.
func (c *Call) isolate(bind mount) error {
	for _, v := range otherMountViews() {
		m, mounted := mountAt(v.mounts, bind.dir)
		if !mounted || m.device != bind.device || m.root != bind.root || !mountByID(v.mounts, m.parent).propagates {
			continue
		}
		err := v.enter(func() error { return unmountAbove(v.mounts, m, unix.MNT_DETACH) })
		// An error is only logged. Any submount that remains in the other namespace is unmounted later, when the
		// cluster stops the Filesystem resource for that submount's disk.
		if err != nil {
			c.log("cannot unmount %s in the namespace of process %s: %v", m.dir, filepath.Base(v.proc), err)
		}
	}
	return makePrivate(bind.dir)
}
