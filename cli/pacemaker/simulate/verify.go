// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/check"
)

// Verify returns the scheduler's errors and warnings about a configuration, for crm_verify.
func Verify(root *etree.Element) (errors, warnings []string) { return check.Schedule(root, time.Now()) }
