// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package handover analyzes a CIB for a migration between cluster stacks. It finds the obstacles,
// the parts of the status that must be carried over, and the actions that the cluster would take
// once it manages its resources again. It does no I/O.
package handover
