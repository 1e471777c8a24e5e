// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"

	sdunit "github.com/coreos/go-systemd/v22/unit"
)

// systemd shows every mounted file system as a mount unit, whoever has mounted it. The mount of a Filesystem resource
// therefore looks the same as a part that has lost its unit file. Only the executor can tell them apart.

type managedMountsKey struct{}

// withManagedMounts returns a context that carries the mount points of a request to every query of its action.
func withManagedMounts(ctx context.Context, mountPoints []string) context.Context {
	return context.WithValue(ctx, managedMountsKey{}, mountPoints)
}

// isManagedMount reports whether a unit stands for one of the mount points in ctx.
func isManagedMount(ctx context.Context, name string) bool {
	mountPoints, _ := ctx.Value(managedMountsKey{}).([]string)
	return slices.ContainsFunc(mountPoints, func(path string) bool {
		return filepath.IsAbs(path) && sdunit.UnitNamePathEscape(filepath.Clean(path))+".mount" == name
	})
}
