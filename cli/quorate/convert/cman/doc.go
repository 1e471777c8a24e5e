// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cman converts the cluster.conf of cman and rgmanager into a [plan.Plan].
//
// Each element and attribute is marked when it is read. Any that remain unmarked at the end are
// reported in a warning, so that no setting is dropped silently. The package is pure.
package cman
