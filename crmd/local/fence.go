// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// ErrFenced ends a controller that was told of its own node's fencing.
var ErrFenced = errors.New("crmd: this node was fenced; it stays out of the cluster until it is started again")

// OnFenceRun runs a device here, for the DC.
func (l *Node) OnFenceRun(from messaging.MemberID, f *wire.FenceRun) {
	if f.To != l.Cfg.Self && !strings.EqualFold(f.Target, l.name) || from != l.DC || l.Root == nil {
		return
	}
	devices := fencing.Registered(l.Root, l.Now.Wall, l.Cfg.Name)
	at := slices.IndexFunc(devices, func(d fencing.Device) bool { return d.ID == f.Device })
	if at >= 0 && devices[at].Agent == fencing.WatchdogAgent {
		l.byWatchdog(f)
		return
	}
	if f.To != l.Cfg.Self {
		return
	}
	if at < 0 {
		l.Send(&wire.Message{FenceRan: &wire.FenceRan{ID: f.ID, Op: f.Op, Why: "no fence device " + f.Device}})
		return
	}
	l.Log(step.Warn, "fencing", "target", f.Target, "device", f.Device, "action", f.Action, "delay", f.Delay)
	l.Emit(step.RunFence{Run: *f, Device: devices[at]})
}

// FenceRan answers a RunFence.
func (l *Node) FenceRan(id, op string, err error) {
	ran := &wire.FenceRan{ID: id, Op: op, OK: err == nil}
	if err != nil {
		ran.Why, ran.Cause = err.Error(), string(fencing.CauseOf(err))
	}
	l.Send(&wire.Message{FenceRan: ran})
}

// FencedLimit is how long a node that has heard of its own fencing may take to stop what
// runs there. The others wait for it.
const FencedLimit = 30 * time.Second

// OnFenced takes in that a node was fenced. A node that learns of its own fencing stops
// everything and stays out, or resets the machine where fence-reaction says so.
func (l *Node) OnFenced(e fencing.Event) {
	l.remoteFenced(e)
	reaction := fencing.React(e, l.Cfg.Name, l.Options.Text("fence-reaction"))
	if reaction == fencing.GoOn || l.fenced || l.leaving {
		return
	}
	l.Log(step.Error, "this node was allegedly just fenced", "by", e.Delegate, "for", e.Client)
	l.fenced, l.alone = true, true
	switch {
	case reaction == fencing.Panic:
		l.reset()
	case l.Root == nil || !l.ready:
		l.outlive("nobody knows what runs here")
	default:
		l.Emit(step.SetTimer{Name: timerFenced, At: l.Now.Mono + FencedLimit})
		l.stopAll()
	}
}
