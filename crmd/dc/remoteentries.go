// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/status"
)

// temporaryEntry is the value of the "description" attribute that marks a remote node's entry in the nodes section
// as temporary. The DC creates such an entry if an administrator deletes a remote node and its connection while
// the node might still run resources. The DC deletes the entry once the node is idle.
const temporaryEntry = "kept until this removed node has been emptied or fenced"

// syncRemoteEntries sets [status.InUseAttr] for each remote node that might run resources. It deletes the
// attribute if the node has become a guest node, or if the node is idle and has no connection resource in the
// configuration.
//
// Call it before each scheduler run, when the CIB is up to date. The run does not wait for these writes, so that a
// refused write cannot block a recovery.
func (s *nodeStates) syncRemoteEntries() {
	if !s.Quorum.Quorate || s.DistrustsCIB() {
		return
	}
	s.recordUnusedRemotes()
	for _, name := range s.Remotes() {
		kind := document.Get(s.NodeState(name), status.KindAttr)
		isInUse := status.IsMarkedInUse(s.Root, name)
		if s.removing[name] != "" {
			continue
		}

		switch {
		case isInUse:
			if kind == "container" || !s.DefinesRemote(name) && s.IsRemoteIdle(name) && len(s.Roll.Holds(roll.Remote(name))) == 0 {
				s.unmarkRemote(name)
			}
		case kind == "remote" && s.Options.Bool("stonith-enabled") && !s.IsRemoteIdle(name):
			s.markRemote(name)
		}
	}
}

// recordUnusedRemotes marks a new remote node as absent if its connection is disabled or has failed to start. Without
// the mark, the node would be subject to startup fencing as soon as it had an entry in the nodes section. An
// administrator creates such an entry by setting any attribute, such as standby.
func (s *nodeStates) recordUnusedRemotes() {
	var names []string
	for _, name := range s.DefinedRemotes() {
		if s.NodeEntry(name) == nil && s.NodeState(name) == nil {
			names = append(names, name)
		}
	}
	if len(names) == 0 || !s.Options.Bool("stonith-enabled") || !s.Options.Bool("startup-fencing") {
		return
	}
	c, err := status.Unpack(s.Root, status.Settings{Now: s.Now.Wall})
	if err != nil {
		return
	}
	for _, name := range names {
		n := c.FindNode(name)
		if !n.IsRemote() || n.Unclean || n.Online || n.Connection == nil {
			continue
		}
		if n.Connection.NextRole != status.RoleStopped && !n.Connection.Is(status.ConnectFailed) {
			continue
		}
		section := document.New("status")
		section.AddChild(view.RemoteState(name, "in_ccm", "false", "absent", "true"))
		s.writer.write("state of "+name, cib.Request{
			Op:    cib.OpModify,
			XPath: fmt.Sprintf("%s/status[not(node_state[@id='%s'])]", rootWithDC(s.UUID()), xpathSafe(name)),
			Data:  document.Compact(section),
		})
	}
}

func (s *nodeStates) markRemote(name string) {
	s.Log(step.Info, "recording in the nodes section of the CIB that a remote node may still run resources", "node", name)
	description := ""
	if s.NodeEntry(name) == nil && !s.DefinesRemote(name) {
		description = temporaryEntry
	}
	s.writer.write("node "+name, s.InUseUpdate(name, document.Get(s.NodeState(name), status.AddressAttr), description))
}

// unmarkRemote deletes a node's [status.InUseAttr]. If no other attribute remains in the attribute set, the method
// deletes the set too. If the node's entry is marked with [temporaryEntry] and has no other attribute, the method
// deletes the whole entry.
func (s *nodeStates) unmarkRemote(name string) {
	s.Log(step.Info, "a removed remote node no longer runs resources", "node", name)
	entry := fmt.Sprintf("/configuration/nodes/node[@id='%s']", xpathSafe(name))
	mark := fmt.Sprintf("nvpair[@name='%s']", status.InUseAttr)
	for _, path := range []string{
		fmt.Sprintf("%s[@description='%s' and count(*/nvpair)=1]", entry, temporaryEntry),
		fmt.Sprintf("%s/instance_attributes[%s and count(*)=1]", entry, mark),
		fmt.Sprintf("%s/instance_attributes/%s", entry, mark),
	} {
		s.writer.removeEntries("node "+name, path, func(cib.Version, error) {})
	}
}
