// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/lrmd/hold"
)

// These actions and events serve the roll call (ADR 47).
type (
	// SaveMemory stores the roll call's memory until the next reboot. The shell executes it before any later action. If it
	// cannot store the memory, it erases the stored copy, and ends the controller if that fails too.
	SaveMemory struct{ Memory roll.Memory }

	// Seal asks an executor for a new seal. The answer is a [Holds] event with the same tag. The request is not repeated.
	Seal struct {
		On  Machine
		Tag string
	}

	// Pin makes an executor expect a live migration from Source, or ends that if Source is empty. It keeps its order with
	// the resource's operations. The result arrives as an [Accepted] event.
	Pin struct {
		On               Machine
		Token            Token
		Permit           hold.Permit
		Resource, Source string
	}

	// Holds delivers an executor's update, in order with the executor's [LRMSnapshot] and [LRMResult] events.
	Holds struct {
		On     Machine
		Update hold.Update
	}

	// SaveTerms stores the terms durably, without holding up other actions. The result arrives as a [TermsSaved] event.
	SaveTerms struct{ File terms.File }

	// TermsSaved is the result of a [SaveTerms] action.
	TermsSaved struct{ Err error }
)

func (SaveMemory) action() {}
func (Seal) action()       {}
func (Pin) action()        {}
func (SaveTerms) action()  {}
func (Holds) event()       {}
func (TermsSaved) event()  {}
