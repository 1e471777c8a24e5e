// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// Config holds the settings of a controller.
//
// Deprecated: Use [view.Config].
type Config = view.Config

// DefaultConfig returns a configuration with the default timeouts and limits.
//
// Deprecated: Use [view.DefaultConfig].
func DefaultConfig(self messaging.NodeID, name string, newID func() string) Config {
	return view.DefaultConfig(self, name, newID)
}

// ErrFenced is the exit error of a controller that has learned that its own node was fenced.
//
// Deprecated: Use [local.ErrFenced].
var ErrFenced = local.ErrFenced

// An Effect is an action that [Core.Step] returns.
//
// Deprecated: Use [step.Action].
type Effect = step.Action

// These types describe the input and the actions of [Core.Step].
//
// Deprecated: Use the types of the same names in the package step.
type (
	Time  = step.Time
	Token = step.Token
	Level = step.Level

	Abort        = step.Abort
	Attr         = step.Attr
	Begin        = step.Begin
	CancelOp     = step.CancelOp
	Compute      = step.Compute
	Confirm      = step.Confirm
	Execute      = step.Execute
	Exit         = step.Exit
	ForgetRsc    = step.ForgetRsc
	JoinGroup    = step.JoinGroup
	LeaveGroup   = step.LeaveGroup
	Log          = step.Log
	Metadata     = step.Metadata
	Note         = step.Note
	Reply        = step.Reply
	RunEnded     = step.RunEnded
	RunFence     = step.RunFence
	Send         = step.Send
	SetTimer     = step.SetTimer
	StateChanged = step.StateChanged
	StopTimer    = step.StopTimer
	Write        = step.Write
)

// These constants are the levels of a [Log] action.
//
// Deprecated: Use the constants of the same names in the package step.
const (
	Debug = step.Debug
	Info  = step.Info
	Warn  = step.Warn
	Error = step.Error
)
