// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package job executes a plan and tracks the cluster's progress.
//
// A write takes effect only on the configuration for which it was computed. A job ends as done, as
// failed, or as still running if the console stops waiting. It counts as done only when every move
// in the plan has been observed.
package job
