// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"strings"
	"testing"
)

func TestSetupChoosesAddressForEachLink(t *testing.T) {
	m := parseMachine("b", `default via 203.0.113.1 dev eth1
2: eth0    inet 192.0.2.2/24 scope global eth0
2: eth0    inet 192.0.2.77/24 scope global secondary eth0
3: eth1    inet 203.0.113.2/24 scope global eth1
3: eth1    inet6 2001:db8::99/64 scope global temporary
3: eth1    inet6 2001:db8::2/64 scope global`)
	for _, c := range []struct{ wanted, peer, want string }{
		{"", "", "[203.0.113.2]"},
		{"eth0 eth1", "", "[192.0.2.2 203.0.113.2]"},
		{"192.0.2.77", "", "[192.0.2.77]"},
		{"", "192.0.2.1 2001:db8::1", "[192.0.2.2 2001:db8::2]"},
		{"", "203.0.113.5 198.51.100.5", "link 1 needs its own address"},
		{"eth0 eth1", "192.0.2.1", "2 interfaces were given"},
	} {
		if got := fmt.Sprint(m.chooseLinkAddresses(strings.Fields(c.wanted), strings.Fields(c.peer), false)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
