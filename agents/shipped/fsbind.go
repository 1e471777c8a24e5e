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

// ownSubmounts returns the submounts of a bind mount that are not copies propagated from elsewhere, in
// unmount order. These submounts have copies of their own below the bind mount's source. They must be
// unmounted with propagation enabled, or those copies would keep the disks in use. The second result
// reports whether the bind mount also has submounts that are copies.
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

// isCopy reports whether m was propagated from another mount. That is assumed if an older mount has the
// same content and is attached to the same directory of the same parent file system.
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
// As a side effect, those unmounts no longer propagate to other mount namespaces, such as those of systemd
// services. The submounts would remain there and keep the bind mount from being unmounted. So isolate first
// detaches them in every namespace to which the bind mount's own unmount will propagate.
func (c *Call) isolate(bind mount) error {
	for _, v := range otherMountViews() {
		m, mounted := mountAt(v.mounts, bind.dir)
		if !mounted || m.device != bind.device || m.root != bind.root || !mountByID(v.mounts, m.parent).propagates {
			continue
		}
		err := v.enter(func() error { return unmountAbove(v.mounts, m, unix.MNT_DETACH) })
		// Only log the error. Any remaining submount is handled when the resource that owns its disk stops.
		if err != nil {
			c.log("cannot unmount %s in the namespace of process %s: %v", m.dir, filepath.Base(v.proc), err)
		}
	}
	return makePrivate(bind.dir)
}
