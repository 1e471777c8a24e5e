// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package adopt implements quorate adopt, which migrates a running cluster from corosync and
// Pacemaker to Quorate, or back, while its services keep running.
//
// The two stacks cannot communicate, so they never run at the same time. The cluster is put into
// maintenance mode, the old stack is stopped on all nodes, and the new stack finds the services by
// probing. Maintenance mode is turned off only if the scheduler would then take no action.
//
// Nothing is rolled back after a failure. The services keep running at every stage, so the user can
// run the command again, either to finish the migration or to return to the old stack. Each temporary
// change can be found again by such a run. The saved status, which is written first and deleted last,
// records whether maintenance mode was off. The suspension of watchdog fencing is visible in the CIB, and
// the replaced handlers of booth are visible in the mount table.
//
// Package handover analyzes the CIB for the migration. The script node.sh does the work on each node.
package adopt
