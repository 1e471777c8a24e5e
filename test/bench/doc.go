// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bench benchmarks the scheduler, crm_mon and "crm configure load" on synthetic clusters. It measures them in
// process, whereas the peer package compares our crm_simulate with Pacemaker's. The generator of the clusters in
// [Cases] is not part of the module. If that generator is missing, the benchmarks that use it are skipped.
package bench
