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

// A heldReload is the DC's order of a reload that waits for its agent's metadata.
type heldReload struct {
	order *wire.Invoke
	from  messaging.MemberID
	agent lrmd.Agent
}

// holdReload requests the metadata for an order if it is a reload, and reports whether the order now waits for it or has
// been refused.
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

// refuseAfterFailure refuses a reload that may have been planned before the resource failed. The refusal follows an
// empty write, so it names a CIB version that shows the failure. If the DC orders the reload again, it is accepted.
func (l *machine) refuseAfterFailure(rsc, key string) {
	delete(l.newFailures, rsc)
	unchanged := cib.Request{
		Op: cib.OpModify, XPath: view.StatePath(l.uuid, "lrm"), Data: document.Compact(document.New("lrm", "id", l.uuid)),
	}
	l.ownWrite(unchanged, func(v cib.Version, _ error) { l.ack(key, "the resource has failed", v) })
}
