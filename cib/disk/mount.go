// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"path/filepath"
	"slices"
	"strings"
)

// Stale reports whether dir is mounted read-only for this process even though its file system is writable.
// mountinfo is the content of /proc/self/mountinfo.
//
// A sandboxed systemd service has private mounts that are fixed when the service starts. A directory stays
// read-only if its file system was read-only at that time, and loses its writable mount if it is removed
// and recreated. Only restarting the service fixes this.
func Stale(mountinfo, dir string) bool {
	dir = filepath.Clean(dir)
	found, stale := "", false
	for line := range strings.Lines(mountinfo) {
		mount, system, ok := strings.Cut(line, " - ")
		fields, rest := strings.Fields(mount), strings.Fields(system)
		if !ok || len(fields) < 6 || len(rest) < 3 {
			continue
		}
		point := unescape.Replace(fields[4])
		inside := point == "/" || dir == point || strings.HasPrefix(dir, point+"/")
		if !inside || len(point) < len(found) { // the longest mount point wins, and the later of two equal ones
			continue
		}
		found = point
		readOnly := func(options string) bool { return slices.Contains(strings.Split(options, ","), "ro") }
		stale = readOnly(fields[5]) && !readOnly(rest[2])
	}
	return stale
}

// unescape decodes the octal escapes that the kernel uses in mount points.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
