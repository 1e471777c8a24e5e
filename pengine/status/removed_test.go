// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"
	"testing"
)

func TestImplicitBundleResourcesAreRecognizedByNameAndAgent(t *testing.T) {
	for resource, want := range map[string]bool{
		"box-1 remote":               true,
		"box-podman-12 podman":       true,
		"box-docker-0 docker":        true,
		"box-ip-192.0.2.7 IPaddr2":   true,
		"box-ip-2001.db8..7 IPaddr2": true,
		"box-1 Dummy":                false,
		"boxes-1 remote":             false,
		"box-2-1 remote":             false,
		"box-podman- podman":         false,
		"box-docker-0 podman":        false,
		"box-ip-db IPaddr2":          false,
	} {
		id, agent, _ := strings.Cut(resource, " ")
		if got := isReplicaPart("box", id, agent); got != want {
			t.Errorf("isReplicaPart(box, %s, %s) = %t, want %t", id, agent, got, want)
		}
	}
}
