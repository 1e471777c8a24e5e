// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
)

// listeningAgent is an agent script that simulates a service with one optional parameter, the port. The agent's
// reload action opens the new port and then fails.
const listeningAgent = `#!/bin/sh
port=$PORTS/${OCF_RESKEY_port:-80}
case $1 in
start) touch $port ;;
reload-agent) touch $port; exit 1 ;;
stop) rm -f $port ;;
esac
`

// This test checks that a stop is repeated with the parameters of a failed reload, even if that set of parameters
// is empty. The service starts on port 8080. A reload without parameters opens the default port and then fails.
// The executor restarts, and the stop that follows must close both ports. For comparison, one test case omits the
// restart, and another gives the reload a parameter.
func TestStopIsRepeatedAfterAFailedReloadToDefaultParameters(t *testing.T) {
	for _, c := range []struct {
		name     string
		reloaded map[string]string
		restarts bool
	}{
		{"control without a restart", nil, false},
		{"control with a parameter", map[string]string{"port": "80"}, true},
		{"scenario", nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, ports := t.TempDir(), t.TempDir()
			installAgent(t, dir, "Web", listeningAgent)
			cfg := config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: append(os.Environ(), "PORTS="+ports)}))
			e := open(t, cfg)
			run := func(action string, params map[string]string) lrmd.Result {
				return runOp(t, e, lrmd.Op{
					Resource: "web", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "Web"}, Action: action,
					Timeout: time.Minute, Params: params,
				})
			}
			started := map[string]string{"port": "8080"}
			run("start", started)
			run("reload-agent", c.reloaded)
			if c.restarts {
				if err := e.Close(); err != nil {
					t.Fatal(err)
				}
				e = open(t, cfg)
			}
			stop := run("stop", started)
			if left, _ := filepath.Glob(filepath.Join(ports, "*")); len(left) > 0 {
				t.Errorf("the stop returned %v, but port %s is still open", stop.ExitCode, filepath.Base(left[0]))
			}
		})
	}
}
