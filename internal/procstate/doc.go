// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package procstate reads the state of other processes from /proc, with github.com/prometheus/procfs.
package procstate
