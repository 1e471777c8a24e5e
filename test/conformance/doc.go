// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance compares our scheduler with Pacemaker's on the same cluster states. The tests
// in this package run both programs with the same options, and package mutants runs both on
// randomly modified states.
//
// The comparisons run only in the release tier, which downloads Pacemaker 3; see docs/testing.md.
// One more test runs the optional corpora for the crm shell and the heartbeat converter.
// No part of Pacemaker's program is included in this project.
package conformance
