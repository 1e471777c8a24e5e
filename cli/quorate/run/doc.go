// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package run implements "quorate run", which runs a node's six daemons in the foreground. It is meant for
// machines without systemd, for tests and for the demonstration.
//
// The daemons start in order, each as soon as the previous one reports readiness through sd_notify, as
// under systemd. They stop in reverse order, starting with the controller, which first moves the node's
// resources away. A daemon that exits is restarted with exponential backoff. If the supervisor is killed,
// the daemons are killed too, as in a node crash.
package run
