// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// Stale reports whether dir is mounted read-only for this process even though its file
// system is writable. The argument table is the content of /proc/self/mountinfo.
//
// A sandboxed systemd service has private mounts, which are set up once, when the service starts. If a directory's
// file system was read-only at that time, the directory stays read-only for the service. A directory also becomes
// read-only for the service if it is removed and recreated. In both cases, the only remedy is to restart the
// service.
func Stale(table, dir string) bool {
	mounts, err := mountinfo.GetMountsFromReader(strings.NewReader(table), nil)
	if err != nil {
		return false
	}
	readOnly := func(options string) bool { return slices.Contains(strings.Split(options, ","), "ro") }
	dir = filepath.Clean(dir)
	found, stale := "", false
	for _, m := range mounts {
		point := m.Mountpoint
		inside := point == "/" || dir == point || strings.HasPrefix(dir, point+"/")
		if !inside || len(point) < len(found) { // use the longest mount point, and the later one if two are equally long
			continue
		}
		found = point
		stale = readOnly(m.Options) && !readOnly(m.VFSOptions)
	}
	return stale
}
