// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// machineRecordsSince is the first protocol version in which the holder of a connection records the remote machine.
const machineRecordsSince = 3

// recordMachineForOlderHolder updates the records of an idle remote or guest node's machine when a node of an older
// release is told to connect to it. That node would leave the records of the former machine in place, and the scheduler
// could then fence a guest through the wrong container.
//
// Every upgraded controller does this, because the DC may run an older release too. Each write requires the former
// value, so that a delayed write changes nothing.
func (l *Node) recordMachineForOlderHolder(from messaging.MemberID, m *wire.Invoke) {
	a, holder := &m.Action, l.Peers.ByUUID(fmt.Sprint(m.To))
	if !a.OfConnection() || a.Operation != "start" || from != l.DC || holder == nil {
		return
	}
	name := a.Primitive.ID
	if !l.isOlderHolder(holder) || l.Runs(name) {
		return
	}
	params, state := history.Operation(a, m.Key).Params, l.NodeState(name)
	address, container := status.ConnectionAddress(name, params), params["CRM_meta_container"]
	oldAddress, oldContainer := document.Get(state, status.AddressAttr), document.Get(state, status.ContainerAttr)
	if oldAddress != "" && (oldAddress != address || oldContainer != container) {
		l.ownWrite(cib.Request{
			Op: cib.OpModify,
			XPath: fmt.Sprintf("/cib/status/node_state[@id=%s and @%s=%s and @%s=%s]",
				xpath.Literal(name), status.AddressAttr, xpath.Literal(oldAddress), status.ContainerAttr, xpath.Literal(oldContainer)),
			Data: document.Compact(view.RemoteState(name, status.MachineAttrs(address, container)...)),
		}, nil)
	}
	mark := status.InUseMark(l.Root, name)
	if old := document.Get(mark, "value"); old != "" && old != status.InUseValue(address) {
		l.ownWrite(cib.Request{
			Op: cib.OpModify,
			XPath: fmt.Sprintf("/cib/configuration/nodes/node[@id=%s]/*/nvpair[@name='%s' and @value=%s]",
				xpath.Literal(name), status.InUseAttr, xpath.Literal(old)),
			Data: document.Compact(document.New("nvpair", "id", document.ID(mark), "value", status.InUseValue(address))),
		}, nil)
	}
}

// recordContainersOfOlderHolders corrects the recorded container of each guest node whose connection runs on a node of an
// older release. The container may have changed while no upgraded controller was present. The holder's own history shows
// the right one, but is erased when the holder is upgraded. The scheduler would then take the guest for down, because
// its former container is stopped.
func (l *Node) recordContainersOfOlderHolders() {
	for _, name := range l.Remotes() {
		holders := l.Holders(name)
		if len(holders) != 1 || !l.isOlderHolder(holders[0]) {
			continue
		}
		recorded := document.Get(l.NodeState(name), status.ContainerAttr)
		actual := document.Get(l.HistoryOf(holders[0].UUID(), name), "container")
		if recorded != "" && actual != "" && recorded != actual {
			l.ownWrite(cib.Request{
				Op: cib.OpModify,
				XPath: fmt.Sprintf("/cib/status/node_state[@id=%s and @%s=%s]",
					xpath.Literal(name), status.ContainerAttr, xpath.Literal(recorded)),
				Data: document.Compact(view.RemoteState(name, status.ContainerAttr, actual)),
			}, nil)
		}
	}
}

// isOlderHolder reports whether a node is known to run a release that does not record the machine of a remote node.
func (l *Node) isOlderHolder(n *peer.Node) bool {
	version := l.Speakers.NewestOf(n.Member)
	return version > 0 && version < machineRecordsSince
}

// clearCutOffsForOlderDC deletes the cut-off mark of each remote node that is connected and has been unfenced. A DC of an
// older release leaves the mark in place, and the next cold start would then take the node's resources for old copies.
// The write checks the node's state itself, so that it changes nothing if it is delayed.
func (l *Node) clearCutOffsForOlderDC() {
	for _, name := range l.Remotes() {
		if !l.IsRemoteCutOff(name) || document.Get(l.NodeState(name), "in_ccm") != "true" {
			continue
		}
		l.ownWrite(cib.Request{
			Op: cib.OpDelete, XPath: fmt.Sprintf(
				"/cib[@have-quorum='1' and status/node_state[@id=%[1]s and @in_ccm='true']//nvpair[@name='#node-unfenced' and @value!='0']]"+
					"/configuration/nodes/node[@id=%[1]s]/*/nvpair[@name='%[2]s']", xpath.Literal(name), view.RemoteCutOffAttr),
		}, nil)
	}
}
