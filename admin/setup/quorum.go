// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/cib/options"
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

// twoNodeNotice returns the end of the description of a step that writes f, if f sets two_node. It warns about the
// effects on the fencing that a CIB configures. The CIB is nil if it could not be read.
func (c Cluster) twoNodeNotice(root *etree.Element, f *ringconf.File) string {
	if f.Value("quorum.two_node") != "1" {
		return ""
	}
	notice := ", and set two_node so that one node alone keeps quorum"
	if root == nil || fencing.WatchdogWait(options.Read(root, c.Now)) != 0 {
		notice += " (WARNING: this sets two_node, so watchdog fencing stops working; add a quorum device or a fence device)"
	}
	return notice
}

// deviceNotice returns the end of the description of a node's removal. It names the fence devices that serve only that
// node. They are not deleted, because the node or its replacement often comes back. The CIB is nil if it could not be read.
func (c Cluster) deviceNotice(root *etree.Element, node string) string {
	if root == nil {
		return ""
	}
	var ids []string
	for _, d := range fencing.Registered(root, c.Now, "") {
		if hosts := d.Options.Hosts(); len(hosts) == 1 && strings.EqualFold(hosts[0], node) {
			ids = append(ids, d.ID)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf(" (its fence devices stay; unless %s will come back, run: crm -w resource stop %[2]s; crm configure delete %[2]s)",
		node, strings.Join(ids, " "))
}
