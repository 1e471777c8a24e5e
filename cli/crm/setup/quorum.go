// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli/crm/ringconf"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file predicts how a change of corosync.conf affects quorum and fencing.

// isTieBreakerOfPair reports whether the named node is the tie-breaker of a two-node cluster. With
// auto_tie_breaker, if the two nodes lose contact, only one of them keeps quorum. That node is the tie-breaker.
func isTieBreakerOfPair(f *ringconf.File, name string) bool {
	i := f.Index(name)
	if i < 0 || len(f.Names()) != 2 || f.Value("quorum.auto_tie_breaker") != "1" {
		return false
	}
	idOf := func(index int) int {
		id, _ := strconv.Atoi(f.Value(fmt.Sprintf("nodelist.node.%d.nodeid", index))) // An invalid ID counts as 0.
		return id
	}
	own, other := idOf(i), idOf(1-i)
	switch choice := strings.Fields(f.Value("quorum.auto_tie_breaker_node")); {
	case len(choice) == 0, choice[0] == "lowest":
		return own <= other
	case choice[0] == "highest":
		return own >= other
	default:
		return choice[0] == strconv.Itoa(own)
	}
}

// watchdogNotice returns a warning if the given corosync.conf would break the cluster's watchdog fencing, and ""
// otherwise. Watchdog fencing stops working when two_node is enabled. Callers append the warning to the
// description of the step that writes corosync.conf.
func (c Cluster) watchdogNotice(ctx context.Context, via string, f *ringconf.File) string {
	if f.Value("quorum.two_node") != "1" {
		return ""
	}
	// If the CIB cannot be read, assume that the cluster uses watchdog fencing, and return the warning.
	if root, err := c.readCIB(ctx, via); err == nil && fencing.WatchdogWait(options.Read(root, c.Now)) == 0 {
		return ""
	}
	return " (WARNING: this sets two_node, so watchdog fencing stops working; add a quorum device or a fence device)"
}
