// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cman converts the cluster.conf of cman and rgmanager into a [plan.Plan].
//
// Each element and attribute is ticked off as it is read. Whatever is left at the end is
// named in a warning, so that no setting vanishes in silence. The package is pure.
package cman
