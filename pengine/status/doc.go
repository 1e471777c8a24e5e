// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package status unpacks a CIB into the state of the cluster: options, nodes and their states,
// resources and their roles and locations, failures, fail counts and pending operations. The
// scheduler and the status tools both build on it.
//
// [Unpack] is pure: it does not modify the document, and the current time is an input. Actions that
// the operation history requires, such as fencing, stops and clearing failures, are recorded as
// [Intent] values in the order in which they are found. The package does no scheduling and no
// formatting.
package status
