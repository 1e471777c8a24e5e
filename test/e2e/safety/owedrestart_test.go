// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a parameter change in maintenance mode is still applied after the cluster stack has
// restarted on all nodes. The service must be restarted or reloaded when the maintenance ends. The exception is a
// refresh during the maintenance, which tells the cluster that the service already runs with the new value.
func TestParameterChangeIsAppliedAfterRestartOfAllNodes(t *testing.T) {
	const (
		plain = "primitive db ocf:test:sized params size=1 op monitor interval=1s\nlocation home db 100: node3"
		clone = "primitive db ocf:test:sized params size=1 op monitor interval=1s\nclone dbs db meta promotable=true"
	)
	for title, tt := range map[string]struct{ config, change, command, want string }{
		"restart":            {config: plain, change: "mode -v new", want: "start db node3"},
		"reload":             {config: plain, change: "size -v 2", want: "reload-agent db node3 2"},
		"promotable clone":   {config: clone, change: "mode -v new", want: "start db node3"},
		"refresh afterward":  {config: plain, change: "mode -v new", command: "crm_resource --refresh -r db"},
		"no change of value": {config: plain, change: "size -v 1"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/sized", 0o755, strings.ReplaceAll(sizedAgent, "@DIR@", c.dir))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+tt.config)
			c.awaitCreation("state-db-node3")
			c.awaitIdle(1)
			c.run(1, "crm -w maintenance on")
			c.run(1, "crm_resource -r db -p "+tt.change)
			c.stop(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			if c.awaitIdle(1); tt.command != "" {
				c.run(1, tt.command)
				c.awaitIdle(1)
			}
			c.write("witness.log", 0o644, "")
			c.run(1, "crm -w maintenance off")
			c.awaitIdle(1)
			if got := c.read("witness.log"); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
				t.Errorf("the agent ran %q, want %q", got, tt.want)
			}
		})
	}
}
