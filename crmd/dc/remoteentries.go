// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// temporaryEntry is the description of a remote node's entry that the DC has restored after the administrator deleted
// both the entry and the connection. The DC completes the deletion once the node is idle.
const temporaryEntry = "kept until this removed node has been emptied or fenced"

// syncRemoteEntries keeps [status.InUseAttr] set while a remote node may run resources, and deletes it once the node
// is idle and has no configured connection. Call it before each scheduler run, when the CIB is up to date. The run does
// not wait for these writes, so that a CIB that refuses them cannot block a recovery.
func (s *nodeStates) syncRemoteEntries() {
	if !s.Quorum.Quorate || s.DistrustsCIB() {
		return
	}
	for _, name := range s.Remotes() {
		kind := document.Get(s.NodeState(name), status.KindAttr)
		switch {
		case s.removing[name]:
		case status.IsMarkedInUse(s.Root, name):
			if !s.DefinesRemote(name) && (kind == "container" || s.IsRemoteIdle(name)) {
				s.unmarkRemote(name)
			}
		case kind == "remote" && s.Options.Bool("stonith-enabled") && !s.IsRemoteIdle(name):
			s.markRemote(name)
		}
	}
}

func (s *nodeStates) markRemote(name string) {
	s.Log(step.Info, "recording in the nodes section of the CIB that a remote node may still run resources", "node", name)
	description := ""
	if s.NodeEntry(name) == nil && !s.DefinesRemote(name) {
		description = temporaryEntry
	}
	s.writer.write("node "+name, s.InUseUpdate(name, description))
}

// unmarkRemote deletes a node's [status.InUseAttr]. It also deletes the attribute's set and a temporary entry, unless
// they hold other attributes.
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
