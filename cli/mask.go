// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/sensitive"
)

// RefuseMask returns an error if a value that a tool is about to store is the mask that the tools show in place of a secret.
func RefuseMask(tool, value string) error {
	if value != sensitive.Mask {
		return nil
	}
	return exit.Errorf(exit.DataErr, "%s: %s only hides a secret and is not stored; enter the real value", tool, value)
}
