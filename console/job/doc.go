// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package job carries a plan out and follows what the cluster makes of it.
//
// A write takes effect only on the configuration that it was computed for. A job ends as
// done, as failed, or as still running when the console stops waiting; it is done only
// when every move of the plan has been seen to happen.
package job
