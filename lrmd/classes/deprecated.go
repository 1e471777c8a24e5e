// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"slices"

	"github.com/quorate/quorate/agents/fence"
)

// Rows returns the classes in display order.
//
// Deprecated: Use [Table.Names] and [Table.Class]. An executor takes the table itself.
func (t *Table) Rows() []Row {
	rows := slices.Clone(t.rows)
	for i := range rows {
		rows[i].Class, _ = t.Class(rows[i].Name) // The name is in the table.
	}
	return rows
}

// Standards returns the names of the agent classes that are available on this machine.
//
// Deprecated: Use [Table.Names].
func (t *Table) Standards(ctx context.Context) []string { return t.Names(ctx) }

// Fence returns the class that runs fence agents, without the table's wrappers. It returns nil if the table has no such
// class.
//
// Deprecated: Use the function [Fence].
func (t *Table) Fence() *fence.Class {
	for _, r := range t.rows {
		if class, ok := r.Class.(*fence.Class); ok {
			return class
		}
	}
	return nil
}
