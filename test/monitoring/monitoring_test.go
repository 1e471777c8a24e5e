// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package monitoring

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v2"

	"github.com/quorate/quorate/internal/testkit/tier"
)

const (
	shipped   = "../../dist/monitoring"
	ruleTests = "testdata/rules_test.yml"
)

func promtool(t *testing.T, args ...string) {
	t.Helper()
	if _, err := exec.LookPath("promtool"); err != nil {
		tier.Missing(t, "promtool is missing: apt-get install prometheus")
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func TestRulesPassTheirTests(t *testing.T) {
	promtool(t, "check", "rules", filepath.Join(shipped, RulesFile))
	promtool(t, "test", "rules", ruleTests)
}

func TestEachAlertIsTestedFiringAndQuiet(t *testing.T) {
	var file struct {
		Tests []struct {
			Cases []struct {
				Alert string `yaml:"alertname"`
				Want  []any  `yaml:"exp_alerts"`
			} `yaml:"alert_rule_test"`
		}
	}
	decode(t, ruleTests, yaml.Unmarshal, &file)
	fires, isQuiet := map[string]bool{}, map[string]bool{}
	for _, test := range file.Tests {
		for _, c := range test.Cases {
			fires[c.Alert] = fires[c.Alert] || len(c.Want) > 0
			isQuiet[c.Alert] = isQuiet[c.Alert] || len(c.Want) == 0
		}
	}
	for _, r := range readRules(t, shipped) {
		if r.Alert != "" && (!fires[r.Alert] || !isQuiet[r.Alert]) {
			t.Errorf("%s needs a test in which it fires and a test in which it is quiet", r.Alert)
		}
	}
}

func TestDashboardQueriesAreValid(t *testing.T) {
	group := ruleGroup{Name: "dashboard"}
	for i, query := range DashboardQueries(t, shipped, "a") {
		group.Rules = append(group.Rules, rule{Record: "query" + strconv.Itoa(i), Expr: query})
	}
	text, err := yaml.Marshal(ruleFile{[]ruleGroup{group}})
	path := filepath.Join(t.TempDir(), "queries.yml")
	if err != nil || len(group.Rules) == 0 || os.WriteFile(path, text, 0o600) != nil {
		t.Fatalf("cannot write %d queries: %v", len(group.Rules), err)
	}
	promtool(t, "check", "rules", path)
}
