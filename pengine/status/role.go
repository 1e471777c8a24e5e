// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/quorate/quorate/internal/outcome"
)

// A Role is the state of a resource on a node. Roles are ordered from Stopped to Promoted.
type Role int

// The resource roles.
const (
	RoleUnknown Role = iota
	RoleStopped
	RoleStarted
	RoleUnpromoted
	RolePromoted
)

// String returns the name of the role.
func (r Role) String() string {
	switch r {
	case RoleStopped:
		return "Stopped"
	case RoleStarted:
		return "Started"
	case RoleUnpromoted:
		return "Unpromoted"
	case RolePromoted:
		return "Promoted"
	}
	return "Unknown"
}

// ParseRole parses a role name, including the legacy names Master and Slave. It returns RoleUnknown
// for any other text.
func ParseRole(s string) Role {
	switch strings.ToLower(s) {
	case "stopped":
		return RoleStopped
	case "started":
		return RoleStarted
	case "unpromoted", "slave":
		return RoleUnpromoted
	case "promoted", "master":
		return RolePromoted
	}
	return RoleUnknown
}

// OnFail is a policy for recovering from a failed operation. Higher values are more severe.
type OnFail int

// The on-fail policies.
const (
	OnFailIgnore OnFail = iota
	OnFailDemote
	OnFailRestart
	OnFailResetRemote
	OnFailRestartContainer
	OnFailBan
	OnFailBlock
	OnFailStop
	OnFailStandby
	OnFailFence
)

// String returns the name of the policy as used in transition summaries.
func (o OnFail) String() string {
	return [...]string{
		"ignore", "demote", "recover", "reset-remote", "restart-container",
		"migrate", "block", "stop", "standby", "fence",
	}[o]
}

// Requires is the condition that must be met before an action may run.
type Requires int

// The conditions that an action can require.
const (
	RequiresNothing Requires = iota
	RequiresQuorum
	RequiresFencing
)

// ExitCode is the OCF exit code of an agent.
type ExitCode = outcome.ExitCode

// The exit codes that the scheduler distinguishes.
const (
	ExitOK               = outcome.OK
	ExitInvalidParam     = outcome.InvalidParam
	ExitUnimplemented    = outcome.Unimplemented
	ExitInsufficientPriv = outcome.InsufficientPriv
	ExitNotInstalled     = outcome.NotInstalled
	ExitNotConfigured    = outcome.NotConfigured
	ExitNotRunning       = outcome.NotRunning
	ExitPromoted         = outcome.RunningPromoted
	ExitFailedPromoted   = outcome.FailedPromoted
	ExitDegraded         = outcome.Degraded
	ExitDegradedPromoted = outcome.DegradedPromoted
	ExitUnknown          = outcome.NoExitCode
)

// ExecStatus is the execution status of an operation. It uses Pacemaker's numeric values.
type ExecStatus = outcome.Status

// The execution statuses.
const (
	ExecUnknown       = outcome.Undecided
	ExecPending       = outcome.Pending
	ExecDone          = outcome.Done
	ExecCancelled     = outcome.Cancelled
	ExecTimeout       = outcome.TimedOut
	ExecNotSupported  = outcome.NotSupported
	ExecError         = outcome.Error
	ExecErrorHard     = outcome.ErrorHard
	ExecErrorFatal    = outcome.ErrorFatal
	ExecNotInstalled  = outcome.NoAgent
	ExecNotConnected  = outcome.NotConnected
	ExecInvalid       = outcome.Invalid
	ExecNoFenceDevice = outcome.NoFenceDevice
	ExecNoSecrets     = outcome.NoSecrets
)
