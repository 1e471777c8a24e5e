// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "github.com/quorate/quorate/cib"

// BootIDAttr is a transient attribute that holds a boot ID. It tells during which boot the node's other transient
// attributes were set.
const BootIDAttr = cib.AttrBootID
