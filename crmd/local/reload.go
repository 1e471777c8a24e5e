// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/crmd/history"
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

// holdReload requests the metadata for an order if it is a reload, and reports whether the order now waits for it.
func (l *machine) holdReload(m *wire.Invoke) bool {
	if m.Action.Primitive == nil || !(lrmd.Op{Action: m.Action.Operation}).IsReload() {
		return false
	}
	op := history.Operation(l.underRunningName(&m.Action), m.Key)
	if op.Agent.Class != "ocf" || op.Agent.IsConnection() {
		return false
	}
	l.dropReload(op.Resource, "a later reload has replaced this one")
	l.reloads[op.Resource] = heldReload{m, l.DC, op.Agent}
	l.askForMetadata(op.Agent)
	return true
}
