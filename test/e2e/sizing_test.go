// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"testing"
)

func TestMemoryUsageOfDaemonsIsMeasured(t *testing.T) {
	c := startedCluster(t, 3)
	const resident = `ps -o rss= -C messagingd,cibd,lrmd,pengined,transitiond,crmd | awk '{ kB += $1 } END { printf "%d MiB", kB / 1024 }'`
	var list []string
	for _, size := range []int{10, 100, 300} {
		for len(list) < size {
			list = append(list, fmt.Sprintf(`<primitive id="r%d" class="ocf" provider="quorate" type="Dummy"/>`, len(list)))
		}
		c.configure(c.Node(1), noFencing, list...)
		if err := c.runManualCommand(c.Node(1), "root", "crm_resource --wait"); err != nil {
			t.Fatal(err)
		}
		dc := c.dc()
		t.Logf("FIGURE %d resources: DC %s, another node %s, CIB %d KiB", size,
			c.run(dc, "sh", "-c", resident), c.run(c.otherNode(dc), "sh", "-c", resident), len(c.run(dc, "cibadmin", "-Q"))>>10)
	}
}
