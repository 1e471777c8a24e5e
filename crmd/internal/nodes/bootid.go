// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// BootIDAttr is the transient attribute that names the boot to which a node's transient attributes belong.
const BootIDAttr = "#boot-id"
