// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package adopt is quorate adopt: it hands a running cluster from corosync and Pacemaker
// to Quorate, or back, while its services run on.
//
// The two stacks cannot talk to each other, so they never run at the same time. The
// cluster is put into maintenance mode, the old stack stops everywhere, and the new one
// finds the services by its probes. Maintenance mode ends only if the policy engine
// would then touch nothing.
//
// Nothing is undone after a failure. Every state in between leaves the services alone,
// and each run starts from what it finds, in either direction. What a CIB means for the
// handover is computed in package handover.
package adopt
