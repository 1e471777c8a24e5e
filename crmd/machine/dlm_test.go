// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import "testing"

func TestOnlyDLMStonithNeedsFencingLibrary(t *testing.T) {
	for _, tt := range []struct {
		commandLine, config string
		want                bool
	}{
		{"dlm_controld\x00--foreground\x00-s\x000\x00", "", true},
		{"dlm_controld\x00", "# fence_all /bin/other\nenable_fencing=1\nenable_startup_fencing=0\n", true},
		{"dlm_controld\x00-f0\x00", "", false},
		{"dlm_controld\x00", "log_debug=1\nfence_all /bin/other\n", false},
		{"dlm_controld\x00", "device apc /usr/sbin/fence_apc\n", false},
	} {
		if got := usesDefaultFencing(tt.commandLine, tt.config); got != tt.want {
			t.Errorf("%q with %q: got %t", tt.commandLine, tt.config, got)
		}
	}
}
