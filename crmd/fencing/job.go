// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// Controller is the prefix of the client name in requests that the cluster makes itself. The DC appends its node's ID.
const Controller = "pacemaker-controld"

// A Request asks for a target to be fenced or unfenced.
type Request struct {
	ID, Target, Action, Client, Origin string
	Timeout                            time.Duration // the default for each device
	// Delay is the delay before the first device runs. A negative value turns off the devices' own delays too.
	Delay time.Duration
	// Version is that of the requester's CIB. An older configuration could name the wrong outlet.
	Version cib.Version
	// BootID and Member describe the target when the request was made. They are zero if they are unknown, or if the target
	// had no controller.
	BootID string
	Member messaging.MemberID
	// IsPending is set if the target has exceeded node-pending-timeout, and is fenced although it holds nothing.
	IsPending bool
}

// IsPlanned reports whether the request comes from a transition graph.
func (r Request) IsPlanned() bool { return strings.HasPrefix(r.Client, Controller) }

// Event returns the request's entry in the history.
func (r Request) Event(state string) Event {
	return Event{ID: r.ID, Target: r.Target, Action: r.Action, Client: r.Client, Origin: r.Origin, State: state}
}

// Failure returns the entry of a request that has failed.
func (r Request) Failure(why string, cause Cause, wall time.Time) Event {
	e := r.Event(StateFailed)
	e.Why, e.Cause, e.Completed = why, string(cause), wall
	return e
}

// A Job is the DC's order to run one level for a request.
type Job struct {
	Request

	Runner messaging.MemberID
	// Round names the group's membership at the time of the order. The runner ignores the order in any other.
	Round string
	// Devices lists the level, and Digests has the [Device.Digest] of each device as the DC sees it for the runner.
	Devices, Digests []string
}

// A Phase is the progress of a job.
type Phase uint8

// These are the phases, in their order.
const (
	// Waiting means that no device has begun, for example because of a delay.
	Waiting Phase = iota
	// Running means that the devices may be acting.
	Running
	// Acted means that the devices have succeeded, and that the runner waits for the target to be gone.
	Acted
	// Failed ends the job without a success.
	Failed
)

// A Status is a runner's announcement about its job. The runner repeats it after each change of the group.
type Status struct {
	Job   Job
	Phase Phase
	// Process identifies the target's controller when the devices began, or is empty.
	Process string
	// UsesWatchdog is set if the target has to stop feeding its watchdog.
	UsesWatchdog bool
	// MayCutOff is set if the level can revoke the target's access to storage or the network, and HasCutOff once it has.
	MayCutOff, HasCutOff bool
	Why                  string
	Cause                Cause
}

// A Step is one action of one device.
type Step struct {
	Device Device
	Action string
	// Restores is set for the "on" that follows an "off". Its failure is ignored.
	Restores bool
}

// Steps returns the steps of a level. With several devices, a reboot is split into an "off" for each device, followed by an
// "on" for each. A device gets no "on" if it is configured to leave the node off. Nor does one that only revokes access to
// storage, because the machine may still be running.
func Steps(level []Device, action string) (steps []Step) {
	first := action
	if action == "reboot" && len(level) > 1 {
		first = "off"
	}
	for _, d := range level {
		steps = append(steps, Step{Device: d, Action: first})
	}
	for _, d := range level {
		if first != action && d.Options.Verb("reboot") != "off" && !d.Unfences && !d.OnTarget && !d.OffOnly {
			steps = append(steps, Step{Device: d, Action: "on", Restores: true})
		}
	}
	return steps
}
