// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// With shared mounts, a file system that is mounted below the source of a bind mount also appears below
// the bind mount. Unmounting that copy would unmount the original too.

// ownSubmounts returns the mounts on top of a bind mount that were made there, in unmount order. Their
// unmount has to propagate, or their copies below the source would keep their disks in use. The second
// result reports whether the bind mount also holds copies of other mounts.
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

// isCopy reports whether an older mount attaches the same files to the same directory of the same file system.
func isCopy(list []mount, m mount) bool {
	place := func(m mount) string {
		parent := mountByID(list, m.parent)
		return parent.device + filepath.Join(parent.root, strings.TrimPrefix(m.dir, parent.dir))
	}
	return slices.ContainsFunc(list[:slices.Index(list, m)], func(o mount) bool {
		return o.device == m.device && o.root == m.root && place(o) == place(m)
	})
}

// isolate keeps the unmount of a bind mount's submounts from propagating to its source.
//
// That unmount then no longer reaches other mount namespaces either, such as those of systemd services.
// The submounts would stay there, and the kernel would not unmount the bind mount under them. They are
// therefore detached in each namespace that the unmount of the bind mount will reach.
func (c *Call) isolate(bind mount) error {
	for _, v := range otherMountViews() {
		m, mounted := mountAt(v.mounts, bind.dir)
		if !mounted || m.device != bind.device || m.root != bind.root || !mountByID(v.mounts, m.parent).propagates {
			continue
		}
		err := v.enter(func() error { return unmountAbove(v.mounts, m, unix.MNT_DETACH) })
		if err != nil { // The stop of the resource that owns the disk deals with what is left.
			c.log("cannot unmount %s in the namespace of process %s: %v", m.dir, filepath.Base(v.proc), err)
		}
	}
	return makePrivate(bind.dir)
}
