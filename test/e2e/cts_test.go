// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test runs the daemon test suites of Pacemaker 3. In each suite, the number of
// passing cases must not fall below the recorded minimum.
func TestQuoratePassesPacemakerDaemonSuites(t *testing.T) {
	t.Parallel()
	source := tier.PacemakerSource(t)
	needServers(t)
	for suite, least := range map[string]int{"exec": 49, "fencing": 46, "attrd": 16} {
		t.Run(suite, func(t *testing.T) {
			n := newCluster(t, 1).Node(1)
			const install = `mkdir "$1/cts"; cp -r "$0/cts" "$0/python" ../cts/drive.py "$1/cts"; go build -o "$1/usr/sbin/cts-exec-helper" ../cts/exechelper`
			if out, err := exec.CommandContext(t.Context(), "sh", "-ec", install, source, n.Root()).CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			var out strings.Builder
			n.Output(t.Context(), io.MultiWriter(&out, t.Output()), "sh", "-c", "echo; /usr/bin/python3 /cts/drive.py /cts "+suite+" 2>&1")
			passed, failed := strings.Count(out.String(), "\npassed "), strings.Count(out.String(), "\nfailed ")
			t.Logf("FIGURE cts-%s: %d of %d", suite, passed, passed+failed)
			if passed < least {
				t.Errorf("fewer cases passed than the %d that passed before", least)
			}
		})
	}
}
