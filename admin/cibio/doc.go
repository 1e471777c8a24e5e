// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibio reads and edits the CIB through a [cib.Store], without acting on an outdated copy and without
// overwriting a concurrent change.
package cibio
