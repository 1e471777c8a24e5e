// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/release"
)

// A node of a release before the latest one starts beside two nodes of this build, which run a service.
func TestUpgradeThatSkipsAReleaseIsRefused(t *testing.T) {
	for commit, variant := range unsupportedReleases {
		t.Run(commit, func(t *testing.T) {
			old := filepath.Join(variant.programs(t), daemonDir)
			c := newCluster(t, 3)
			c.startInOrder(c.Bin, c.Bin)
			c.loadConfig(1, "property stonith-enabled=false\n"+service+"\nlocation home svc 100: node1")
			c.awaitService(1)

			c.startFrom(old, 3)
			c.awaitText("node1.log", "upgrade node 3 to release "+release.Latest+" first")
			c.awaitUpgradeNotice(1, "node3")
			c.checkAtMostOneInstance(10 * time.Second)
			c.check(c.runsOn(1)())
			if config := c.run(2, "cibadmin -Q -o resources"); !strings.Contains(config, `id="svc"`) {
				t.Errorf("the configuration has lost the service:\n%s", config)
			}
		})
	}
}

// unsupportedReleases holds the releases from which a running cluster cannot be upgraded, by commit.
var unsupportedReleases = func() map[string]*programVariant {
	all := map[string]*programVariant{}
	for _, commit := range release.All() {
		if commit != release.Latest {
			all[commit] = releaseVariant(commit)
		}
	}
	return all
}()
