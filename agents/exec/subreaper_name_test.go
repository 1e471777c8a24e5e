// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"os"
	osexec "os/exec"
	"strconv"
	"testing"

	"github.com/quorate/quorate/agents"
)

// This test checks that the resource name does not appear on the subreaper's command line. Many agents find their
// daemon by searching all command lines for the daemon's name, and a resource is often named after its daemon.
func TestSubreaperCommandLineOmitsResourceName(t *testing.T) {
	if _, err := osexec.LookPath("pgrep"); err != nil {
		t.Skip("pgrep is not available")
	}
	daemon := "service" + strconv.Itoa(os.Getpid()) + "d"
	c := belowSubreaper(script(`pgrep -af "$DAEMON"`))
	c.Subreaper.Resource, c.Env = daemon, append(c.Env, "DAEMON="+daemon)
	if out := (Runner{}).Run(t.Context(), c); out.Code != 1 {
		t.Errorf("the agent has found %q", out.Stdout)
	}
}

func TestFindSubreapersReportsResourceAndAction(t *testing.T) {
	c := belowSubreaper(script("sleep 60 & exit 1"))
	c.Subreaper.Mark = "TEST=" + strconv.Itoa(os.Getpid())
	c.Subreaper.Lingers = func(p agents.Process) { t.Cleanup(func() { KillDescendants(p) }) }
	Runner{}.Run(t.Context(), c)
	found := ""
	FindSubreapers(c.Subreaper.Mark, func(_ agents.Process, resource, action string) { found += action + " of " + resource })
	if found != "start of a" {
		t.Errorf("found %q", found)
	}
}
