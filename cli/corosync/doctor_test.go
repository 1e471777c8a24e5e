// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/engine"
)

func TestDoctorRecommendsTokenTimeout(t *testing.T) {
	for _, tc := range []struct {
		name  string
		keys  cmapKeys
		want  []string
		never string
	}{
		{"nothing seen", cmapKeys{}, []string{"timeout: 3650 ms", "No token has arrived from another node"}, "sufficient"},
		{
			"a quiet cluster",
			cmapKeys{"stats.token_gap.worst.delay": "200.000000", "stats.token_gap.0.delay": "190.000000", "stats.token_gap.1.delay": "195.000000"},
			[]string{"1970-01-01", ": 200 ms (ended at ", "last 24 hours: 195 ms", "sufficient: at least 400 ms"},
			"totem.token",
		},
		// To get a timeout of 6000 ms, the tool must recommend totem.token=5350, because the cluster's third node
		// adds 650 ms to the configured value. In this test case, corosync.conf does not set totem.token.
		{
			"a late token",
			cmapKeys{"stats.token_gap.worst.delay": "3000.000000"},
			[]string{"too short: at least 6000 ms", "Set totem.token to 5350 "},
			"sufficient",
		},
		{
			"a value in the file",
			cmapKeys{"stats.token_gap.worst.delay": "3000.000000", "totem.token": "2900"},
			[]string{"Set totem.token to 5250 "},
			"sufficient",
		},
		{
			"a pause of this node that its ring did not survive",
			cmapKeys{"stats.token_gap.worst.delay": "200.000000", "stats.schedmiss.0.delay": "900.000000", "stats.schedmiss.1.delay": "3000.000000"},
			[]string{"did not run for 3000 ms", "too short: at least 6000 ms"},
			"sufficient",
		},
	} {
		tc.keys["runtime.config.totem.token"] = "3650"
		tc.keys["stats.token_gap.since"] = "43200000"
		got := tokenAdvice(tc.keys)
		for _, want := range tc.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in:\n%s", tc.name, want, got)
			}
		}
		if strings.Contains(got, tc.never) {
			t.Errorf("%s: %q in:\n%s", tc.name, tc.never, got)
		}
	}
}

func TestDoctorListsNodesUnreachableByMulticast(t *testing.T) {
	if got := multicastAdvice(cmapKeys{unreachedKey: "node3 (link 0, 239.192.0.1:5405)"}); !strings.Contains(got,
		"does not reach node3 (link 0, 239.192.0.1:5405)\n") {
		t.Error(got)
	}
}

func TestDoctorReadsStatisticsFromRunningDaemon(t *testing.T) {
	_, root := serveTuned(t, "udp", func(c *engine.Config) { c.Links[0].Group = netip.MustParseAddrPort("239.192.0.1:5405") })
	want := regexp.MustCompile(`^Token timeout: \d+ ms\n  Longest time without the token since .*\n(?s:.*)\nMulticast: reaches all connected nodes.\n$`)
	out, errs, code := run(t, root, "doctor")
	// Retry until the daemon has received a token.
	for begin := time.Now(); !want.MatchString(out) && time.Since(begin) < 30*time.Second; {
		out, errs, code = run(t, root, "doctor")
	}
	if !want.MatchString(out) || errs != "" || code != 0 {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
	if out, errs, code := run(t, t.TempDir(), "doctor"); code != 102 || out != "" ||
		!strings.HasPrefix(errs, "quorate doctor: messagingd does not answer (start it: ") {
		t.Errorf("without a daemon: exit %d\n%s%s", code, out, errs)
	}
}
