// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "context"

// MayBeUnit reports whether the agent's class can run a resource as a systemd unit.
func (a Agent) MayBeUnit() bool {
	return a.Class == "systemd" || a.Class == "service" || a.Class == "lsb"
}

// A UnitSetter is an [Executor] that can be told which systemd units are cluster resources. The executor cannot derive
// that list from the operations that it runs, because deleting a resource from the configuration does not always cause
// an operation.
type UnitSetter interface {
	// SetUnits replaces the executor's list of resources that might be systemd units. The list
	// holds the agent type of each configured resource for which [Agent.MayBeUnit] is true.
	// The executor keeps the list until it exits.
	SetUnits(ctx context.Context, types []string) error
}

// SetUnits passes the list to an executor that is a [UnitSetter]. It does nothing for any other executor.
func SetUnits(ctx context.Context, e Executor, types []string) error {
	if s, ok := e.(UnitSetter); ok {
		return s.SetUnits(ctx, types)
	}
	return nil
}
