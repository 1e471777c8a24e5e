// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package job executes a console plan and tracks the cluster's progress.
//
// A job's write is rejected if the configuration has changed since the plan was made. A job ends in
// one of three ways: it succeeds, it fails, or the console stops waiting for it. It succeeds only
// once every planned action has been observed.
package job
