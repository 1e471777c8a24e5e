// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance compares our scheduler with Pacemaker's on the same cluster states. The tests
// in this package run both programs with the same options, and package mutants runs both on
// randomly modified states.
//
// The comparisons are skipped unless QUORATE_REAL_SIMULATE is the path of Pacemaker's crm_simulate.
// No part of that program is included in this project.
package conformance
