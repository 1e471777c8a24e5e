// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/messaging/conf"
)

func TestVirtualMachinesGetTolerantTokenTimeout(t *testing.T) {
	for _, c := range []struct{ first, second, token, why string }{
		{"none", "", "", ""},
		{"none", "kvm", "10000", "10 s (totem.token), because b runs on a virtual machine (kvm)"},
		{"microsoft", "vmware", "30000", "30 s (totem.token), because a runs on a virtual machine (microsoft)"},
	} {
		machines := []machine{
			parseMachine("a", "name a\n2: eth0 inet 192.0.2.1/24 scope global\nvirtualization "+c.first),
			parseMachine("b", "name b\n2: eth0 inet 192.0.2.2/24 scope global\nvirtualization "+c.second),
		}
		f := ringconf.New("test", conf.Knet)
		chooseToken(f, machines, []string{"a", "b"})
		if got := f.Value("totem.token"); got != c.token {
			t.Errorf("%s and %s: token %q, want %q", c.first, c.second, got, c.token)
		}
		plan, err := Cluster{}.createCluster(machines, Options{})
		if said := fmt.Sprint(plan); err != nil || !strings.Contains(said, c.why) || strings.Contains(said, "token") != (c.token != "") {
			t.Errorf("%s and %s: error %v, plan %s", c.first, c.second, err, said)
		}
	}
}
