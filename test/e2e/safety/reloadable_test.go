// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// An unrelated change must not restart a promoted instance whose parameters are all reloadable. For such a resource,
// the history entry of the start has an empty op-force-restart list. The entry of the promotion must have the empty
// list too, because a missing list means that no parameter is reloadable.
func TestUnrelatedChangeDoesNotRestartReloadableClone(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	allReloadable := strings.Replace(reloadableAgent, restartParameter, "", 1)
	noneUnique := strings.NewReplacer("1.1", "1.0", "reload-agent", "reload", ` reloadable="1"`, "").Replace(allReloadable)
	for title, tc := range map[string]struct{ bin, agent string }{
		"all parameters are reloadable":      {present, allReloadable},
		"OCF 1.0 without a unique parameter": {present, noneUnique},
		"one parameter needs a restart":      {present, reloadableAgent},
		"the older release":                  {old, allReloadable},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/db", 0o755, strings.ReplaceAll(tc.agent, "@DIR@", c.dir))
			c.startFrom(tc.bin, 1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.run(1, "crm_attribute -N node1 -n master-db -v 5 -l forever")
			c.loadConfig(1, fenceDevice+"primitive db ocf:test:db params size=1 op monitor interval=2s role=Promoted\n"+
				"clone dbs db meta promotable=true")
			lab.Until(t, limit, "the instance is promoted", c.fileContains("db-node1", "8"))
			for _, v := range []string{"1", "2", "3"} {
				c.run(1, "crm_attribute -N node2 -n unrelated -v "+v)
				c.pause(3 * time.Second)
			}
			if n := strings.Count(c.read("db.log"), "stop node1"); n > 0 {
				t.Errorf("the healthy promoted instance was stopped %d times, want never", n)
			}
		})
	}
}
