// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bench benchmarks the scheduler on synthetic clusters. This package measures the scheduler's stages in
// process, and package peer compares our crm_simulate with Pacemaker's. The cluster generator is not part of the
// module. If it is missing, all benchmarks are skipped.
package bench
