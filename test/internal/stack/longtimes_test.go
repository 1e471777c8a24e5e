// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// triesSecondNode returns a check that fails if all failed starts of a resource were on the same node.
func triesSecondNode(rsc string) func(trace string) string {
	failedStart := regexp.MustCompile(`(node\d) result of ` + rsc + ` start/0s: exit [1-9]`)
	return func(trace string) string {
		var nodes []string
		for _, m := range failedStart.FindAllStringSubmatch(trace, -1) {
			nodes = append(nodes, m[1])
		}
		if len(slices.Compact(slices.Clone(nodes))) < 2 {
			return fmt.Sprintf("%s was never tried on a second node; its starts failed on %v", rsc, nodes)
		}
		return ""
	}
}

// This test checks that a resource leaves the node on which it cannot start, even if the stop after the failed start
// takes longer than failure-timeout. Otherwise one broken node keeps the service down forever.
func TestFailedStartFailsOverIfStopOutlastsFailureTimeout(t *testing.T) {
	const text = `cluster nodes=3
resource name=db stop=%s failure-timeout=60s
fail-action resource=db action=start times=8
crash-service resource=db`
	keepsGuarantees(t, variant{text: fmt.Sprintf(text, "50s")}, variant{text: fmt.Sprintf(text, "70s")}, triesSecondNode("db"))
}

// This test checks that a group leaves the node on which its last member cannot start. That member stops at once, but
// the stop of an earlier, healthy member takes longer than failure-timeout.
func TestGroupFailsOverIfStopOfHealthyMemberOutlastsFailureTimeout(t *testing.T) {
	const text = `cluster nodes=3
resource name=disk group=g
resource name=db group=g stop=%s
resource name=app group=g failure-timeout=60s
fail-action resource=app action=start times=8
crash-service resource=app`
	keepsGuarantees(t, variant{text: fmt.Sprintf(text, "50s")}, variant{text: fmt.Sprintf(text, "70s")}, triesSecondNode("app"))
}

// withDatedBan returns an edit that bans the resource web from node1 while a date expression is true.
func withDatedBan(expression ...string) func(*etree.Element) {
	return func(root *etree.Element) {
		ban := document.Add(document.At(root, "configuration", "constraints"), "rsc_location", "id", "ban", "rsc", "web")
		rule := document.Add(ban, "rule", "id", "ban-rule", "score", "-INFINITY", "boolean-op", "and")
		document.Add(rule, "expression", "id", "ban-node", "attribute", "#uname", "operation", "eq", "value", "node1")
		document.Add(rule, "date_expression", append([]string{"id", "ban-date"}, expression...)...)
	}
}

// This test checks that a date rule that ends centuries from now leaves an idle cluster idle.
func TestRuleThatEndsInDistantFutureCausesNoSchedulerRuns(t *testing.T) {
	const text = "cluster nodes=3\nresource name=web\nwrite after=2m"
	keepsGuarantees(t,
		variant{text: text, edit: withDatedBan("operation", "lt", "end", "2099-12-31")},
		variant{text: text, edit: withDatedBan("operation", "lt", "end", "9999-12-31")},
		func(trace string) string {
			if n := strings.Count(trace, "computing [why cluster recheck interval passed"); n > 0 {
				return fmt.Sprintf("the scheduler ran %d times for a recheck in about two minutes", n)
			}
			return ""
		})
}

// This test checks that a date rule takes effect after the clocks were set forward past its start, with or without
// periodic scheduler runs. The test reads only the trace, because the checkers do not know date rules as a cause of a stop.
func TestDateRuleAppliesAfterClocksAreSetForward(t *testing.T) {
	const text = `cluster nodes=3 cluster-recheck-interval=%s
resource name=web prefer=node1
step-clock node=all by=25h
write after=20m`
	ban := withDatedBan("operation", "gt", "start", epoch.Add(24*time.Hour).Format("2006-01-02 15:04:05Z"))
	for _, interval := range []string{"15min", "0"} {
		t.Run(interval, func(t *testing.T) {
			trace, _ := variant{text: fmt.Sprintf(text, interval), edit: ban}.play(t, 0)
			if before, _, _ := strings.Cut(trace, "STEP write"); !strings.Contains(before, "Initiating stop operation web_stop_0") {
				t.Error("web still runs on the banned node 20 minutes after the clocks were set")
			}
		})
	}
}
