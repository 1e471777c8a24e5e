// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"

	"github.com/quorate/quorate/agents"
)

const lostMount = `srv-web\x2ddata.mount`

// A managerWithLostMount has a stopped service and an active mount that has no unit file.
type managerWithLostMount struct{ manager }

func (managerWithLostMount) unit(_ context.Context, name string) (unit, error) {
	if name == lostMount {
		return unit{id: name, load: "loaded", active: "active", sub: "mounted", lacksFile: true}, nil
	}
	return unit{id: name, load: "loaded", active: "inactive", sub: "dead"}, nil
}

func TestUnitIgnoresAMountThatIsAClusterResource(t *testing.T) {
	for mountPoint, want := range map[string]string{"/srv/other": lostMount, "srv/web-data": lostMount, "/srv//web-data/": ""} {
		c := New(Config{})
		c.mgr = managerWithLostMount{}
		c.footprints.update("app.service", func(f *footprint) { f.Parts = []string{lostMount} })
		req := agents.Request{Type: "app", Neighbors: func() agents.Neighbors { return agents.Neighbors{MountPoints: []string{mountPoint}} }}
		u, err := c.queryUnit(c.withNeighbors(t.Context(), req), "app.service")
		if err != nil || u.lostPart != want {
			t.Errorf("with a resource at %s, the lost part is %q (error %v), want %q", mountPoint, u.lostPart, err, want)
		}
	}
}
