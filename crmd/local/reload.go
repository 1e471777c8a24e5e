// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A heldReload is a reload that the DC has ordered and that is waiting for the agent's metadata.
type heldReload struct {
	order *wire.Invoke
	from  messaging.MemberID
	agent lrmd.Agent
}

// holdReload delays a reload that the DC has ordered until the agent's metadata has been read again. It returns
// true if it has delayed or refused the reload. It returns false if the order needs no delay, for example because
// it is not a reload.
func (l *machine) holdReload(m *wire.Invoke) bool {
	if m.Action.Primitive == nil || !(lrmd.Op{Action: m.Action.Operation}).IsReload() {
		return false
	}
	op := history.Operation(l.underRunningName(&m.Action), m.Key)
	if op.Agent.Class != "ocf" || op.Agent.IsConnection() {
		return false
	}
	if l.newFailures[op.Resource] {
		l.refuseAfterFailure(op.Resource, m.Key)
		return true
	}
	l.dropReload(op.Resource, "a later reload has replaced this one")
	l.reloads[op.Resource] = heldReload{m, l.DC, op.Agent}
	l.askForMetadata(op.Agent)
	return true
}

// refuseAfterFailure refuses a reload that the DC might have planned before the resource failed. The refusal carries a
// CIB version that includes the failure, so that the DC's next plan takes the failure into account. To obtain that
// version, the method makes a CIB write that changes nothing. If the DC orders the reload again, the node accepts the
// new order.
func (l *machine) refuseAfterFailure(rsc, key string) {
	delete(l.newFailures, rsc)
	unchanged := cib.Request{
		Op: cib.OpModify, XPath: view.StatePath(l.uuid, "lrm"), Data: document.Compact(document.New("lrm", "id", l.uuid)),
	}
	l.ownWrite(unchanged, func(v cib.Version, _ error) { l.ack(key, "the resource has failed", v) })
}
