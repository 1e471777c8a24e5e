// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// restartingAgent simulates a promotion or reload that fails and leaves a daemon running.
const restartingAgent = `#!/bin/sh
role=$OCF_RESKEY_dir/role
case $1 in
start) echo unpromoted >$role ;;
promote | reload-agent)
	[ $OCF_RESKEY_restarts = no ] || rm $role
	(setsid sleep 60 >/dev/null 2>&1 &)
	exit 1 ;;
demote) [ -f $role ] || exit 7 ;;
stop) rm -f $role ;;
esac
`

// This test checks that a demotion fails if an earlier promotion or reload has failed and left a daemon running.
// That daemon could still promote the resource. The executor must therefore report a failure even if the agent
// exits with code 0 or 7, because the scheduler interprets both codes as "not promoted".
func TestDemotionFailsIfAFailedPromotionLeftADaemonRunning(t *testing.T) {
	for name, c := range map[string]struct{ failing, restarts string }{
		"the agent returns 0": {"promote", "no"},
		"the agent returns 7": {"promote", "yes"},
		"a reload has failed": {"reload-agent", "no"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			installAgent(t, dir, "DB", restartingAgent)
			e := open(t, config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()})))
			for _, step := range []struct {
				action string
				want   lrmd.ExitCode
			}{{"start", outcome.OK}, {c.failing, outcome.GenericError}, {"demote", outcome.GenericError}, {"stop", outcome.OK}} {
				res := runOp(t, e, lrmd.Op{
					Resource: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "DB"}, Action: step.action,
					Timeout: time.Minute, Params: map[string]string{"dir": dir, "restarts": c.restarts},
				})
				if res.ExitCode != step.want {
					t.Errorf("%s returned %v (%s), want %v", step.action, res.ExitCode, res.ExitReason, step.want)
				}
			}
		})
	}
}

// This test checks that a probe of a non-promotable resource succeeds after a failed reload. The reload action
// starts a daemon and then fails, and the daemon keeps running. Because the resource has no roles, that daemon
// cannot invalidate the probe's result "running".
func TestProbeOfANonPromotableResourceSucceedsAfterAFailedReload(t *testing.T) {
	dir := t.TempDir()
	installAgent(t, dir, "DB", restartingAgent)
	e := open(t, config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()})))
	for _, step := range []struct {
		action string
		want   lrmd.ExitCode
	}{{"start", outcome.OK}, {"reload-agent", outcome.GenericError}, {"monitor", outcome.OK}, {"stop", outcome.OK}} {
		res := runOp(t, e, lrmd.Op{
			Resource: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "DB"}, Action: step.action,
			Timeout: time.Minute, Params: map[string]string{"dir": dir, "restarts": "no"},
		})
		if res.ExitCode != step.want {
			t.Errorf("%s returned %v (%s), want %v", step.action, res.ExitCode, res.ExitReason, step.want)
		}
	}
}
