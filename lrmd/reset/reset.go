// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"fmt"
	"os"
)

// ErrRelocated keeps a node that shares its machine with others from resetting it.
var ErrRelocated = errors.New("reset: a node below a folder of its own does not reset the machine")

// The kernel's files that allow a reset and order one.
const (
	allowFile   = "/proc/sys/kernel/sysrq"
	triggerFile = "/proc/sysrq-trigger"
)

// Machine has the kernel restart the machine at once. It returns only where that
// fails. root is the folder that the node's paths are under, if any.
func Machine(root string) error { return by(root, allowFile, triggerFile, "b") }

func by(root, allow, trigger, key string) error {
	if root != "" && root != "/" {
		return ErrRelocated
	}
	_ = os.WriteFile(allow, []byte("1"), 0) // where that is refused, resets may be allowed all the same
	if err := os.WriteFile(trigger, []byte(key), 0); err != nil {
		return fmt.Errorf("reset the machine: %w", err)
	}
	return nil
}
