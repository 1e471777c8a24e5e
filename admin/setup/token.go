// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/admin/ringconf"
)

// The token timeouts for virtual machines. A host pauses its guests for a few seconds during a snapshot or a live
// migration. Cloud providers pause them for longer during maintenance, and prescribe 20 to 30 s.
const (
	virtualToken = 10 * time.Second
	cloudToken   = 30 * time.Second
)

// tokenFor returns the token timeout for a machine on which "systemd-detect-virt --vm" prints the given name. It returns
// 0 if the default suits the machine.
func tokenFor(virtualization string) time.Duration {
	switch virtualization {
	case "", "none":
		return 0
	case "amazon", "google", "microsoft":
		return cloudToken
	}
	return virtualToken
}

// chooseToken sets the token timeout that the most pause-prone machine needs. It returns a step that only explains the
// choice, or an empty plan if the default stays.
func chooseToken(f *ringconf.File, machines []machine, hosts []string) Plan {
	var worst machine
	for _, m := range machines {
		if tokenFor(m.virtualization) > tokenFor(worst.virtualization) {
			worst = m
		}
	}
	token := tokenFor(worst.virtualization)
	if token == 0 {
		return nil
	}
	f.Set("totem.token", strconv.FormatInt(token.Milliseconds(), 10))
	what := fmt.Sprintf("choose a token timeout of %.0f s (totem.token), because %s runs on a virtual machine (%s), "+
		"and the default timeout would mistake a short pause for a failure", token.Seconds(), worst.name, worst.virtualization)
	return Plan{{what: what, nodes: hosts}}
}
