// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"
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

func TestMountOfAnotherResourceIsNotALostPart(t *testing.T) {
	cfg := Config{StateDir: t.TempDir()}
	c := New(cfg)
	c.footprints.update("app.service", func(f *footprint) { f.Parts = []string{lostMount} })
	check := func(when, want string) {
		t.Helper()
		c.mgr = managerWithLostMount{}
		if u, err := c.queryUnit(t.Context(), "app.service"); err != nil || u.lostPart != want {
			t.Errorf("%s, the lost part is %q (error %v), want %q", when, u.lostPart, err, want)
		}
	}
	c.SetMountManaged("/srv/other", true)
	check("while another mount is a resource", lostMount)
	c.SetMountManaged("/srv//web-data/", true)
	check("while the mount is a resource", "")
	c = New(cfg)
	check("after a restart of the executor", "")
	c.SetMountManaged("/srv/web-data", false)
	check("after that resource has stopped", lostMount)
}
