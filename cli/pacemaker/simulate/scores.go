// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"context"

	"github.com/quorate/quorate/cli"
)

// ScoreOptions holds the options of [ShowScores].
type ScoreOptions struct {
	Utilization bool // also show the capacity of each node
}

// ShowScores prints the scheduler's scores for the CIB in use as crm_simulate does. It is meant for other front ends,
// such as the crm shell.
func ShowScores(ctx context.Context, stdio *cli.IO, o ScoreOptions) error {
	f := &flags{live: true, file: "-"}
	f.o.Scores, f.o.Utilization = true, o.Utilization
	return f.execute(ctx, stdio)
}
