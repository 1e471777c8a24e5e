// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package simulate implements crm_simulate, which runs the scheduler without a cluster, and the
// scheduler's checks for crm_verify.
package simulate
