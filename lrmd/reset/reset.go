// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"fmt"
	"os"
)

// ErrRelocated is returned for a node that has its own root directory. Such a node must not reset the machine, because
// other nodes might be running on the same machine.
var ErrRelocated = errors.New("reset: refusing to reset the machine, because this node runs in its own root directory and " +
	"may share the machine with other nodes")

// The kernel files that enable and trigger a SysRq reset.
const (
	allowFile   = "/proc/sys/kernel/sysrq"
	triggerFile = "/proc/sysrq-trigger"
)

// Machine reboots the machine immediately. It returns only if that fails. root is the
// node's root directory, if it has one.
func Machine(root string) error { return sysrq(root, allowFile, triggerFile, "b") }

func sysrq(root, allow, trigger, key string) error {
	if root != "" && root != "/" {
		return ErrRelocated
	}
	_ = os.WriteFile(allow, []byte("1"), 0) // the reset may work even if this write is refused
	if err := os.WriteFile(trigger, []byte(key), 0); err != nil {
		return fmt.Errorf("reset the machine: %w", err)
	}
	return nil
}
