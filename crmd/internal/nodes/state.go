// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// A State is a stage in the lifecycle of a node.
type State string

// These are the states of a node.
const (
	// Unknown means that this controller knows nothing about the node, so only the CIB determines the node's
	// status.
	Unknown State = "unknown"
	// Pending means that the node is in the ring and its controller has not been seen yet. For a remote node, it
	// means that a connection is being attempted.
	Pending State = "pending"
	// Member means that the node's controller is in the group, or that the remote node is connected.
	Member State = "member"
	// Restarting means that the controller disappeared while the node stayed in the ring.
	Restarting State = "restarting"
	// CrashLooping means that the controller keeps dying. It is ignored until it has stayed up for a while.
	CrashLooping State = "crash-looping"
	// Lost means that the node left the ring unexpectedly.
	Lost State = "lost"
	// Stopping means that the DC has told the controller to exit.
	Stopping State = "stopping"
	// Detached means that the controller exited as expected, but resources may still be active on the node.
	Detached State = "detached"
	// Stopped means that the controller exited as expected and no resource is active on the node.
	Stopped State = "stopped"
	// Unconfirmed means that a device reported success while the node was still in the ring.
	Unconfirmed State = "unconfirmed"
	// Fenced means that a fencing was confirmed and the node has shown no sign of life
	// afterward.
	Fenced State = "fenced"
	// CutOff is like Fenced, but the machine is still running and its controller has not stopped its resources.
	// Only a device that cuts nodes off from storage or the network leads to this state.
	CutOff State = "cut-off"
	// Booting means that a stopped or fenced node is in the ring again and its controller has not been seen yet.
	Booting State = "booting"

	// fromMembership is a placeholder in the transition table. It stands for the state that follows
	// from the node's current ring and group membership.
	fromMembership State = "observed"
)

// An Input is something that happened to a node.
type Input string

// Inputs from the ring and the controllers' group.
const (
	RingEntered Input = "entered the ring"
	RingLeft    Input = "left the ring"
	// RingReentered means that the node left the ring and returned between two quorum views.
	RingReentered Input = "left the ring and returned"
	// ControllerJoined is applied by [Record.SetController].
	ControllerJoined Input = "controller joined the group"
	ControllerDied   Input = "controller died"
	// ControllerUnreachable means that the controller left the group because the ring lost its node.
	ControllerUnreachable Input = "controller became unreachable"
	ControllerExited      Input = "controller exited"
	ShutdownOrdered       Input = "was told to shut down"
	// JoinConfirmed means that the controller has confirmed a join. This shows that the controller
	// is not exiting.
	JoinConfirmed Input = "confirmed a join"
	// GroupLost means that this controller lost its own connection to the group.
	GroupLost Input = "group connection was lost"
	// Rebooted is applied by [Record.Identify] when the node reports a new boot ID.
	Rebooted Input = "rebooted"
	// CrashLoopBegan and CrashLoopEnded are applied by [Record.CheckCrashLoop].
	CrashLoopBegan Input = "controller keeps dying"
	CrashLoopEnded Input = "controller stays up"
	// Contacted means that the DC has sent an operation to a remote node or to its connection.
	Contacted Input = "is being contacted"
)

// Inputs from fencing. [Record.Fence] and the other methods in fencing.go choose among
// them.
const (
	fenceReported   Input = "a device reported success"
	fenceConfirmed  Input = "fencing was confirmed"
	cutOffConfirmed Input = "was cut off"
	cutOffAssumed   Input = "has had time to stop after it was cut off"
	readmitted      Input = "may have been admitted again"
	// FenceFailed means that the DC rejected a fence device's report of success.
	FenceFailed Input = "fencing failed"
)

// Inputs from the CIB. [Record.Reconcile] chooses among them.
const (
	resourcesStopped  Input = "the CIB shows no active resource"
	recordedDown      Input = "the CIB shows it as down"
	recordedConnected Input = "the CIB shows it as connected"
	contradicted      Input = "the CIB no longer shows it as down"
)

// The transitions map is the transition table. If a state has no entry for an input, that
// input leaves the state unchanged.
var transitions = map[State]map[Input]State{
	Unknown: {
		RingEntered:       Pending,
		ControllerJoined:  Member,
		Contacted:         Pending,
		fenceConfirmed:    Fenced,
		recordedDown:      Stopped,
		recordedConnected: Member,
	},
	Pending: {
		RingLeft:          Unknown,
		ControllerJoined:  Member,
		fenceReported:     Unconfirmed,
		fenceConfirmed:    Fenced,
		cutOffConfirmed:   CutOff,
		recordedDown:      Booting,
		recordedConnected: Member,
	},
	Member: {
		RingLeft:              Lost,
		ControllerDied:        Restarting,
		ControllerUnreachable: Restarting,
		ControllerExited:      Detached,
		ShutdownOrdered:       Stopping,
		GroupLost:             fromMembership,
		fenceReported:         Unconfirmed,
		fenceConfirmed:        Fenced,
		recordedDown:          Stopped,
	},
	Restarting: {
		RingLeft:         Lost,
		ControllerJoined: Member,
		CrashLoopBegan:   CrashLooping,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
		cutOffConfirmed:  CutOff,
	},
	CrashLooping: {
		RingLeft:         Lost,
		ControllerExited: Detached,
		GroupLost:        fromMembership,
		Rebooted:         fromMembership,
		CrashLoopEnded:   fromMembership,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
		cutOffConfirmed:  CutOff,
	},
	Lost: {
		RingEntered:      fromMembership,
		ControllerJoined: Member,
		ControllerExited: Detached,
		ShutdownOrdered:  Stopping,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
	},
	Stopping: {
		JoinConfirmed:         Member, // The shutdown command was for an earlier controller.
		ControllerJoined:      Member,
		ControllerDied:        Detached,
		ControllerUnreachable: Detached,
		ControllerExited:      Detached,
		GroupLost:             Detached,
		fenceReported:         Unconfirmed,
		fenceConfirmed:        Fenced,
	},
	Detached: {
		ControllerJoined: Member,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
		cutOffConfirmed:  CutOff,
		resourcesStopped: Stopped,
		contradicted:     fromMembership,
	},
	Stopped: {
		RingEntered:      Booting,
		ControllerJoined: Member,
		Contacted:        Pending,
		fenceConfirmed:   Fenced,
		contradicted:     fromMembership,
	},
	Unconfirmed: {
		Rebooted:        fromMembership,
		fenceConfirmed:  Fenced,
		cutOffConfirmed: CutOff,
		cutOffAssumed:   CutOff,
		FenceFailed:     fromMembership,
		readmitted:      fromMembership,
	},
	Fenced: {
		RingEntered:      Booting,
		ControllerJoined: Member,
		Contacted:        Pending,
		contradicted:     fromMembership,
	},
	CutOff: {
		RingLeft:         Fenced,
		ControllerExited: Fenced,
		Rebooted:         fromMembership,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
		readmitted:       fromMembership,
		contradicted:     fromMembership,
	},
	Booting: {
		RingLeft:         Stopped,
		ControllerJoined: Member,
		fenceReported:    Unconfirmed,
		fenceConfirmed:   Fenced,
		cutOffConfirmed:  CutOff,
		contradicted:     fromMembership,
	},
}
