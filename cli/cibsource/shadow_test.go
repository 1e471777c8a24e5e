// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/daemon"
)

func TestEnvironmentVariablesSelectTheCIBFile(t *testing.T) {
	for _, c := range []struct {
		env        map[string]string
		file, real string
	}{
		{nil, "", ""},
		{map[string]string{"CIB_file": "a.xml"}, "a.xml", "a.xml"},
		{map[string]string{"CIB_shadow": "s", "CIB_shadow_dir": "/d", "CIB_file": "a.xml"}, "/d/shadow.s", "a.xml"},
		{map[string]string{"CIB_shadow": "../s", "HOME": "/home/u"}, "/root-of-node/var/lib/pacemaker/cib/shadow.s", ""},
	} {
		io := &cli.IO{Env: func(name string) string { return c.env[name] }, Paths: daemon.Paths{Root: "/root-of-node"}}
		if got := File(io); got != c.file {
			t.Errorf("%v: %q, want %q", c.env, got, c.file)
		}
		if got := File(Real(io)); got != c.real {
			t.Errorf("%v: %q without shadow copies, want %q", c.env, got, c.real)
		}
	}
}
