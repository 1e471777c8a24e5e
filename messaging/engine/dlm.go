// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging"
)

// noteDLMChange maintains the keys of [dlm.FailureKey]. Call it before the local dlm_controld can read the change, so
// that the keys are current by the time that it asks for a fencing.
func (e *Engine) noteDLMChange(change *messaging.ConfigChange) {
	for _, l := range change.Left {
		if l.Reason != messaging.ReasonLeave {
			e.setCmapUint(dlm.FailureKey(uint32(l.Member.Node)), 64, change.Ring.Seq)
		}
	}
	for _, j := range change.Joined {
		e.cfg.Cmap.Delete(dlm.FailureKey(uint32(j.Member.Node)))
	}
}
