// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bench benchmarks the scheduler on synthetic clusters. It measures the
// scheduler's stages in process, whereas the peer package compares our crm_simulate with
// Pacemaker's. The cluster generator is not part of the module. If the generator is
// missing, all benchmarks are skipped.
package bench
