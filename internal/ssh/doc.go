// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ssh runs commands on the machines of a cluster, using ssh or a replacement that the
// user chooses. Every argument is quoted, so it arrives unchanged.
package ssh
