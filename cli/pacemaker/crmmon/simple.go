// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/quote"
)

// writeSimpleStatus writes the status as one line for Nagios. It returns an error if the cluster needs attention.
func writeSimpleStatus(w io.Writer, v *statusview.View) error {
	if v.Daemon != nil && v.Daemon.State != "running" {
		fmt.Fprintln(w, "CLUSTER WARN: the resource manager does not answer")
		return exit.Silent(exit.Error)
	}
	var bad []string
	if v.Cluster.DC == nil {
		bad = append(bad, "No DC")
	}
	online, standby, maintenance := 0, 0, 0
	for _, n := range v.Cluster.Nodes {
		switch {
		case n.Standby && n.Online:
			standby++
		case n.Maintenance && n.Online:
			maintenance++
		case n.Online:
			online++
		default:
			bad = append(bad, "offline node: "+n.Name)
		}
	}
	if len(bad) > 0 {
		fmt.Fprintf(w, "CLUSTER WARN: %s\n", quote.Line(strings.Join(bad, ", ")))
		return exit.Silent(exit.Error)
	}
	text := plural.Count(online, "node") + " online"
	if standby > 0 {
		text += ", " + plural.Count(standby, "standby node")
	}
	if maintenance > 0 {
		text += ", " + plural.Count(maintenance, "maintenance node")
	}
	text += ", " + plural.Count(v.Cluster.Instances, "resource instance") + " configured"
	fmt.Fprintf(w, "CLUSTER OK: %s\n", text)
	return nil
}
