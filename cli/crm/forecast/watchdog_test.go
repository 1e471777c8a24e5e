// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package forecast

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestForecastAccountsForWatchdogFencing(t *testing.T) {
	for timeout, fences := range map[string]bool{"10s": true, "0": false} {
		root := document.Empty("pacemaker-3.9")
		set := document.Add(document.Section(root, "crm_config"), "cluster_property_set", "id", "set")
		have := document.Add(set, "nvpair", "id", "a", "name", "have-watchdog", "value", "false")
		document.Add(set, "nvpair", "id", "b", "name", "stonith-watchdog-timeout", "value", timeout)
		r, err := runScheduler(root, time.Unix(0, 0))
		if err != nil || r.Cluster.HaveFencing != fences || document.Get(have, "value") != "false" {
			t.Errorf("%s: %v\n%s", timeout, err, document.Format(root))
		}
	}
}
