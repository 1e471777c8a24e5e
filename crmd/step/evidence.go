// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/messaging"
)

// Silences lists the ring members that the messaging daemon does not hear. It replaces the previous list.
type Silences struct{ Members []messaging.Silence }

// AskEvidence asks a fence device whether a node is gone, without fencing that node. The shell answers each AskEvidence
// with exactly one [EvidenceAnswer], once the agent has ended.
type AskEvidence struct {
	Token  Token
	Device fencing.Device
	Target string
	// Source is [messaging.EvidencePowerOff] to read the state of the power, or [messaging.EvidenceCrashDump] to wait for
	// the announcement of a crash dump.
	Source  string
	Timeout time.Duration
}

// StopAsking ends the agent of an [AskEvidence] early.
type StopAsking struct{ Token Token }

// EvidenceAnswer is the result of an [AskEvidence]. If Err is nil and IsGone is false, the target's power is on.
type EvidenceAnswer struct {
	Token  Token
	IsGone bool
	Err    error
}

// ReportGone asks the messaging daemon to remove a silent member from the ring at once.
type ReportGone struct{ Evidence messaging.Evidence }

// AnnounceFencing reports to the messaging daemon whether recoveries wait for fencing. Value is one of the values of
// [messaging.FencingKey]. The shell repeats it whenever that daemon has restarted.
type AnnounceFencing struct{ Value string }

func (AnnounceFencing) action() {}
func (Silences) event()         {}
func (EvidenceAnswer) event()   {}
func (AskEvidence) action()     {}
func (StopAsking) action()      {}
func (ReportGone) action()      {}
