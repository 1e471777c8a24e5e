// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package atomicfile

import (
	"os"
	"syscall"
)

// keepOwner copies the owner and group of the file being replaced to f. If the caller
// lacks permission to do so, f keeps the caller's ownership.
func keepOwner(f *os.File, old string) {
	fi, err := os.Stat(old)
	if err != nil {
		return
	}
	if st, ok := fi.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(int(st.Uid), int(st.Gid))
	}
}
