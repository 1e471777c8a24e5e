// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package shipped implements the agents that come with Quorate, so that a node works
// without the distribution's resource-agents package. They include IPaddr2, Filesystem,
// Dummy, Stateful, ping, webdemo, and fence agents for SBD, watchdogs and the test lab.
// Each agent is a small script in agents/scripts that runs "quorate ocf NAME ACTION". The
// agents follow OCF resource agent API 1.1: they read OCF_RESKEY_* variables, return an
// exit code and write exit reasons to standard error.
//
// Start and stop are idempotent, a probe on a fresh machine reports "not running", and a
// stop leaves nothing behind.
package shipped
