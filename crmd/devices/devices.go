// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/internal/diskkeys"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// Devices passes each event to the part that it concerns.
type Devices struct {
	*Runner
	*Access
	*Checker
	*Inquiry

	keys *keys
}

// New returns the parts of a controller that has just started.
func New(c *view.Cluster, g *guard.Guard) *Devices {
	k := &keys{Cluster: c, pending: map[string]diskkeys.Use{}}
	q := &Inquiry{Cluster: c}
	r := &Runner{Cluster: c, guard: g, keys: k, inquiry: q}
	q.useOfDevices = r.useOfDevices
	// The node may have been cut off before this controller started.
	a := &Access{Cluster: c, inDoubt: true}
	return &Devices{Runner: r, Access: a, Checker: &Checker{Cluster: c, keys: k, inquiry: q}, Inquiry: q, keys: k}
}

// Configured handles a possible change of the configuration.
func (d *Devices) Configured() {
	d.keys.configured = nil
	d.scheduleDeviceChecks()
	d.configureEvidence()
	d.objectToOutdatedJobs()
}

// SetNodeList handles a change of the nodelist.
func (d *Devices) SetNodeList(list step.NodeList) {
	d.keys.positions, d.keys.configured = list.Positions, nil
}

// OnStatus handles any runner's announcement about a job.
func (d *Devices) OnStatus(s fencing.Status) {
	d.noteOwnStatus(s)
	d.noteJob(s)
	d.objectToOutdatedJobs()
}

// AccessChecked handles a device's answer about a node's access to its disks.
func (d *Devices) AccessChecked(ev step.AccessChecked) {
	d.noteAccessOfJob(ev)
	d.noteOwnAccess(ev)
}

// Timer handles the expiry of a timer.
func (d *Devices) Timer(name string) {
	switch name {
	case timerProve:
		d.startDeviceChecks()
	case timerInquiry:
		d.updateInquiry()
	case timerLateAgent:
		d.isRepeatDue = true
	}
}

// Proceed does the work that follows from any event.
func (d *Devices) Proceed() {
	d.yieldToFencing()
	d.advanceJobs()
	d.checkAccess()
	d.keys.syncKeys()
}
