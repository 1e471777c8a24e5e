// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// fenceAgentsPath returns the path of a file of Debian's package fence-agents, which is not installed on the machine.
func (c *cluster) fenceAgentsPath(file string) string {
	c.t.Helper()
	return filepath.Join(tier.Debian(c.t, "fence-agents", "fence-agents"), file)
}

// debianFenceAgent returns the text of one of Debian's fence agents, changed only so that it finds its libraries.
func (c *cluster) debianFenceAgent(name string) string {
	c.t.Helper()
	text, err := os.ReadFile(c.fenceAgentsPath("usr/sbin/" + name))
	c.check(err)
	return c.withFenceLibraries(string(text))
}

// withFenceLibraries makes a Python fence agent search for its libraries in the unpacked Debian packages.
func (c *cluster) withFenceLibraries(agent string) string {
	c.t.Helper()
	const installed = `sys.path.append("/usr/share/fence")`
	if !strings.Contains(agent, installed) {
		c.t.Fatalf("the fence agent lacks the line %s", installed)
	}
	unpacked := fmt.Sprintf("sys.path += [%q, %q]",
		c.fenceAgentsPath("usr/share/fence"), c.fenceAgentsPath("usr/lib/python3/dist-packages"))
	return strings.Replace(agent, installed, unpacked, 1)
}
