// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package job executes a console plan and tracks the cluster's progress.
//
// A write takes effect only if the configuration is still the one for which the write was
// computed. A job has three possible results: it is done, it has failed, or the console
// stopped waiting while it was still running. A job counts as done only when every planned
// action has been observed.
package job
