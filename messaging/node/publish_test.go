// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"regexp"
	"strings"
	"testing"
)

// The types are those that corosync 3.1.7 shows for the same file.
func TestKeysThatNativeClientsReadHaveCorosyncsTypes(t *testing.T) {
	const device = "device {\nmodel: net\nvotes: 1\nsync_timeout: 20000\nnet {\nhost: 192.0.2.1\nport: 5403\n}\n}\n"
	text := strings.Replace(confText(9, 2, "config_version: 7\nrrp_mode: none\n"), "corosync_votequorum\n", "corosync_votequorum\ntwo_node: 0\n"+device, 1)
	for _, text := range []string{text, regexp.MustCompile(`nodeid: \d+`).ReplaceAllString(text, "")} {
		s := newTestSource(t, t.TempDir(), "node1", text, 1)
		c, err := Load(s)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Build(s, c)
		if err != nil {
			t.Fatal(err)
		}
		for key, want := range map[string]string{
			"totem.cluster_name": "str", "totem.config_version": "u64", "totem.rrp_mode": "str",
			"nodelist.node.1.nodeid": "u32", "nodelist.node.1.name": "str", "nodelist.node.1.ring0_addr": "str",
			"quorum.two_node": "u8", "quorum.device.model": "str", "quorum.device.sync_timeout": "u32", "quorum.device.net.port": "str",
		} {
			if got, _ := cfg.Cmap.Get(key); got.Type != want {
				t.Errorf("%s has the type %q, want %q", key, got.Type, want)
			}
		}
	}
}
