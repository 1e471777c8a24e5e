// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestEmptyRestartParameterListIsPreserved(t *testing.T) {
	promotion := document.New("lrm_rsc_op", "operation", "promote", StartedPrefix+"operation", "start",
		StartedPrefix+"op-force-restart", "", StartedPrefix+"op-restart-digest", "digest")
	if got := restartParams(StartedWith(promotion), map[string]string{"size": "1"}); len(got) > 0 {
		t.Errorf("these parameters need a restart: %v, want none", got)
	}
}
