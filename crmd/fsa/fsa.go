// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fsa

import "maps"

// State is a state of the controller.
type State string

// These are the states of the controller.
const (
	Starting         State = "S_STARTING"
	Pending          State = "S_PENDING"
	Election         State = "S_ELECTION"
	Integration      State = "S_INTEGRATION"
	FinalizeJoin     State = "S_FINALIZE_JOIN"
	PolicyEngine     State = "S_POLICY_ENGINE"
	TransitionEngine State = "S_TRANSITION_ENGINE"
	Idle             State = "S_IDLE"
	NotDC            State = "S_NOT_DC"
	ReleaseDC        State = "S_RELEASE_DC"
	Recovery         State = "S_RECOVERY"
	Stopping         State = "S_STOPPING"
	Terminate        State = "S_TERMINATE"
	Halt             State = "S_HALT"
)

// Input is an event that may change the state.
type Input string

// These are the inputs of the state machine.
const (
	InPending        Input = "I_PENDING"         // the controller has joined the process group
	InElection       Input = "I_ELECTION"        // an election is in progress
	InElectionDC     Input = "I_ELECTION_DC"     // this node won the election
	InNotDC          Input = "I_NOT_DC"          // another node is the DC and has accepted this node
	InReleaseDC      Input = "I_RELEASE_DC"      // another node is taking over as DC
	InReleaseSuccess Input = "I_RELEASE_SUCCESS" // this node has released the DC role
	InNodeJoin       Input = "I_NODE_JOIN"       // a node needs to be integrated
	InIntegrated     Input = "I_INTEGRATED"      // all members have answered the join offer
	InFinalized      Input = "I_FINALIZED"       // all members have confirmed the join
	InPECalc         Input = "I_PE_CALC"         // a scheduler run has been requested
	InPESuccess      Input = "I_PE_SUCCESS"      // the scheduler has produced a graph to execute
	InTESuccess      Input = "I_TE_SUCCESS"      // the transition is complete
	InStop           Input = "I_STOP"            // this node is leaving the cluster
	InTerminate      Input = "I_TERMINATE"       // this node has left the cluster
	InError          Input = "I_ERROR"           // a daemon that the controller depends on has failed
	InHalt           Input = "I_HALT"            // this node was fenced, or must not continue for another reason
)

type row map[Input]State

// defaultRow holds the default state transitions. A default applies if the current state has no transition of its
// own for the input.
var defaultRow = row{
	InStop:      Stopping,
	InTerminate: Terminate,
	InError:     Recovery,
	InHalt:      Halt,
}

// dc holds the transitions that all DC states have in common.
var dc = row{
	InNodeJoin:  Integration,
	InElection:  Election,
	InReleaseDC: ReleaseDC,
}

var table = map[State]row{
	Starting: {InPending: Pending},
	Pending: {
		InPending: Pending, InElection: Election, InElectionDC: Integration, InNotDC: NotDC, InReleaseDC: Pending,
	},
	Election: {
		InElection: Election, InElectionDC: Integration, InPending: Pending, InNotDC: NotDC, InReleaseDC: ReleaseDC,
	},
	Integration:      with(dc, row{InIntegrated: FinalizeJoin, InElectionDC: Integration}),
	FinalizeJoin:     with(dc, row{InFinalized: PolicyEngine, InElectionDC: Integration}),
	PolicyEngine:     with(dc, row{InPECalc: PolicyEngine, InPESuccess: TransitionEngine, InElectionDC: PolicyEngine}),
	TransitionEngine: with(dc, row{InPECalc: PolicyEngine, InTESuccess: Idle, InElectionDC: TransitionEngine}),
	Idle:             with(dc, row{InPECalc: PolicyEngine, InElectionDC: Idle}),
	NotDC: {
		InElection: Election, InElectionDC: Integration, InPending: Pending, InNotDC: NotDC, InReleaseDC: NotDC,
	},
	ReleaseDC: {InReleaseSuccess: Pending, InElection: Election, InElectionDC: Integration},
	Recovery:  {InPending: Pending, InError: Recovery},
	Stopping:  {InStop: Stopping, InError: Stopping},
	Terminate: {InStop: Terminate, InError: Terminate, InHalt: Terminate},
	Halt:      {InError: Halt, InStop: Halt},
}

func with(base, more row) row {
	r := maps.Clone(base)
	maps.Copy(r, more)
	return r
}

// Next returns the state that follows s on an input. If s ignores the input, Next returns s and false.
func Next(s State, in Input) (next State, ok bool) {
	if to, ok := table[s][in]; ok {
		return to, true
	}
	if to, ok := defaultRow[in]; ok && s != Terminate && s != Halt {
		return to, true
	}
	return s, false
}

// IsDC reports whether a controller in this state acts as the DC.
func (s State) IsDC() bool {
	switch s {
	case Integration, FinalizeJoin, PolicyEngine, TransitionEngine, Idle:
		return true
	}
	return false
}

// States lists all states in lifecycle order.
func States() []State {
	return []State{
		Starting, Pending, Election, Integration, FinalizeJoin, PolicyEngine, TransitionEngine, Idle,
		NotDC, ReleaseDC, Recovery, Stopping, Terminate, Halt,
	}
}
