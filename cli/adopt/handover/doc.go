// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package handover reads a CIB for a change of the cluster stack: what stands in the
// way, what of the status has to be carried over, and what the cluster would do once
// it manages its resources again. It is pure.
package handover
