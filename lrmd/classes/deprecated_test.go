// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/paths"
)

func TestDeprecatedAccessorsDescribeTheTable(t *testing.T) {
	class := Fence(Config{Paths: paths.Tree{Root: t.TempDir()}})
	table := Of(Row{"stonith", class})
	if got := table.Standards(t.Context()); !slices.Equal(got, []string{"stonith"}) {
		t.Errorf("Standards returns %v", got)
	}
	if table.Fence() != class || Of().Fence() != nil {
		t.Error("Fence does not return the table's own fence class")
	}
	if rows := table.Rows(); len(rows) != 1 || rows[0] != (Row{"stonith", class}) {
		t.Errorf("Rows returns %v", rows)
	}
}

func TestDeprecatedRowsDoNotBypassAGate(t *testing.T) {
	closed := func(context.Context, agents.Request) error { return errors.New("closed") }
	rows := Of(Row{"stonith", new(fence.Class)}).Gated(closed).Rows()
	if got := rows[0].Class.Run(t.Context(), agents.Request{}); got.Status != agents.StatusCancelled {
		t.Errorf("the result is %+v, want a canceled operation", got)
	}
}
