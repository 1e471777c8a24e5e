// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/ssh"
)

// Snapshot writes the journals, configuration changes and scheduler inputs of the nodes to dir, in the layout of a
// report and with secrets masked. It covers the time since from. If no nodes are given, it collects from all of them.
// The scheduler inputs of this node are compressed with gzip. Snapshot prints a warning for each node that it cannot
// reach.
func Snapshot(ctx context.Context, stdio *cli.IO, dir string, from time.Time, nodes []string) error {
	c := &call{io: stdio, now: time.Now(), from: from.Format(time.DateTime), nodes: nodes, rsh: ssh.Default, user: "root"}
	c.request = request{span: span{from: from, to: c.now}, secrets: []string{"passw.*"}, quick: true, fast: true}
	if !from.Before(c.now) {
		return errors.New("the time range begins in the future, at " + c.from)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	own := c.localNodeName(ctx)
	if c.gather(ctx, dir, own, c.targetNodes(ctx, own)) == 0 && ctx.Err() == nil {
		return errors.New("nothing was collected from any node")
	}
	return ctx.Err()
}
