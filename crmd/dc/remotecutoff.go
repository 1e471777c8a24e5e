// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/activelist"
)

// This file keeps a permanent record of remote nodes that were fenced from storage. Such a node keeps its services
// running, and cannot stop them by itself. The status section is not a reliable place for the record, because a
// cold start erases that section. Also, a connection to the node might survive a network split, and writing that
// connection's state to the CIB again would overwrite the record.
//
// The DC therefore sets [view.RemoteCutOffAttr] in the nodes section. The attribute stays until the node has
// stopped its old resources, even if the node's connection resource is deleted in the meantime.

// syncRemoteCutOff sets or deletes [view.RemoteCutOffAttr] for a remote node.
func (s *nodeStates) syncRemoteCutOff(name string) {
	state := s.NodeState(name)
	isConnected, fencedAt := document.Get(state, "in_ccm") == "true", document.Get(state, "node_fenced")
	switch {
	case s.IsRemoteCutOff(name):
		// Once node_fenced is "0", the CIB's list of the remote node's resources can be
		// trusted. The cluster node that runs the connection writes that list before it resets
		// node_fenced to "0".
		isUnfenced := !slices.Contains([]string{"", "0"}, s.Seen.Attr(name, nodes.UnfencedAttr))
		if isConnected && fencedAt == "0" && (isUnfenced || staleResource(s.Cluster, name, name, true) == "") {
			path := fmt.Sprintf("/configuration/nodes/node[@id='%s']/*/nvpair[@name='%s']", xpathSafe(name), view.RemoteCutOffAttr)
			s.writer.removeEntries("unfencing of "+name, path, func(cib.Version, error) {})
			if document.Get(state, activelist.ArrivalsAttr) != "" {
				s.writer.writeStatus("unfencing of "+name, view.RemoteState(name, activelist.ArrivalsAttr, ""))
			}
		}
	case isConnected || fencedAt == "" || fencedAt == "0":
	case s.hasUnfencingDevice():
		s.Log(step.Info, "recording in the nodes section of the CIB that a fenced remote node may still run resources", "node", name)
		s.writer.write("fencing of "+name, s.RemoteCutOffUpdate(name))
	}
}

// hasUnfencingDevice reports whether any fence device may leave its target running and only cut it off from its storage.
func (s *nodeStates) hasUnfencingDevice() bool {
	return slices.ContainsFunc(s.Devices(""), func(d fencing.Device) bool { return d.Unfences })
}
