// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fence registers fence devices and fencing levels, and decides whether a manual fencing is needed and safe.
//
// The package does no I/O. The caller passes the functions that edit a CIB to cibio.Edit.
package fence
