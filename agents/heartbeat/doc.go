// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat runs the scripts of heartbeat's resource.d as resource agents.
//
// The parameters 1, 2, … are passed in front of the action: "drbddisk r0 start". What the
// status action prints decides whether the resource runs; its exit code does not count.
// As under heartbeat, a resource that runs is not started again, and a stop that fails
// is forgiven if the resource is gone.
package heartbeat
