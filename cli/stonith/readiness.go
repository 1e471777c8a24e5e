// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"strconv"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/status"
)

// readiness shows what the nodes' checks of the devices say. It fails where a node cannot be
// fenced.
func (o *options) readiness(ctx context.Context, io *cli.IO) error {
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return cibsource.Failed("stonith_admin: Could not read the CIB", err)
	}
	c, err := status.Unpack(root, status.Settings{Now: time.Now()})
	switch {
	case err != nil:
		return err
	case o.as == "xml":
		return exit.Errorf(exit.Usage, "stonith_admin: --readiness has no XML form; programs read the metrics")
	case !c.Options.FencingEnabled:
		return exit.Errorf(exit.Error, "stonith_admin: no node is fenced: stonith-enabled is false")
	}
	for _, r := range fencing.Ready(c) {
		line := strconv.QuoteToGraphic(r.Text(c.Now)) // agents' words are in it
		if io.Printf("%s\n", line[1:len(line)-1]); r.Fault != "" {
			err = exit.Silent(exit.Error)
		}
	}
	return err
}
