// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"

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

// machineRecordsSince is the first protocol version in which the holder of a remote connection (the cluster node
// that runs the connection resource) records the remote node's address and container in the CIB.
const machineRecordsSince = 3

// recordMachineForOlderHolder writes the address and container of an idle remote or guest node to the CIB. It does so
// when the DC orders a cluster node to start the connection, and that cluster node runs an older release of Quorate.
// The older release would leave the previous address and container in the CIB, and the scheduler could then try to
// fence a guest node by stopping the wrong container.
//
// Every upgraded controller makes these writes, because the DC might run an older release too.
// Each write takes effect only if the CIB still has the previous value, so a delayed write
// changes nothing.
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

// recordContainersOfOlderHolders corrects the container name in the node_state of each guest
// node whose connection runs on a cluster node with an older release of Quorate. The name is
// outdated if the guest's container was replaced while no upgraded controller was present.
//
// The method copies the right name from the cluster node's operation history, before an
// upgrade of that node erases the history. If the outdated name remained, the scheduler would
// see that the previous container is not running, and would consider the guest to be down.
func (l *Node) recordContainersOfOlderHolders() {
	if !slices.ContainsFunc(l.Peers.All(), l.isOlderHolder) {
		return
	}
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

// isOlderHolder reports whether cluster node n is known to run a release older than [machineRecordsSince]. Such a
// release does not record the address and container of a remote node in the CIB.
func (l *Node) isOlderHolder(n *peer.Node) bool {
	version := l.Speakers.NewestOf(n.Member)
	return version > 0 && version < machineRecordsSince
}

// clearCutOffsForOlderDC deletes [view.RemoteCutOffAttr] from each remote node that is connected and has been unfenced.
// A DC with an older release leaves that attribute in place. If the attribute remained until the next cold start, the
// cluster would wrongly treat the node's resources as leftovers from before a fencing. The XPath of the write checks
// the node's state again, so a delayed write changes nothing.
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
