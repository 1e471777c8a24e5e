// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package monitoring

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v2"
)

// The names of the shipped files.
const (
	RulesFile     = "quorate.rules.yml"
	DashboardFile = "quorate.dashboard.json"
)

type rule struct {
	Alert  string `yaml:"alert,omitempty"`
	Record string `yaml:"record,omitempty"`
	Expr   string `yaml:"expr"`
}

type ruleGroup struct {
	Name  string `yaml:"name"`
	Rules []rule `yaml:"rules"`
}

type ruleFile struct {
	Groups []ruleGroup `yaml:"groups"`
}

func decode(tb testing.TB, path string, unmarshal func([]byte, any) error, into any) {
	tb.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = unmarshal(text, into)
	}
	if err != nil {
		tb.Fatalf("read %s: %v", path, err)
	}
}

func readRules(tb testing.TB, dir string) (rules []rule) {
	tb.Helper()
	var file ruleFile
	decode(tb, filepath.Join(dir, RulesFile), yaml.Unmarshal, &file)
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	return rules
}

// selector matches a metric's name together with its label matchers.
var selector = regexp.MustCompile(`\b(up\b|(quorate_|ha_cluster_|instance:)[\w:]+)(\{[^}]*\})?`)

// RuleSelectors returns the series selectors that the rules in a directory use, such as up{job="quorate"}.
func RuleSelectors(tb testing.TB, dir string) (selectors []string) {
	tb.Helper()
	for _, r := range readRules(tb, dir) {
		selectors = append(selectors, selector.FindAllString(r.Expr, -1)...)
	}
	slices.Sort(selectors)
	return slices.Compact(selectors)
}

// variableQuery matches Grafana's query for the values of a label.
var variableQuery = regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)

// DashboardQueries returns all queries of the dashboard in a directory, with the variables replaced.
func DashboardQueries(tb testing.TB, dir, cluster string) (queries []string) {
	tb.Helper()
	type panel struct {
		Targets []struct{ Expr string }
		Panels  []panel // the panels of a collapsed row
	}
	var dashboard struct {
		Panels     []panel
		Templating struct {
			List []struct{ Type, Query string }
		}
	}
	decode(tb, filepath.Join(dir, DashboardFile), json.Unmarshal, &dashboard)
	for _, v := range dashboard.Templating.List {
		if v.Type == "query" {
			// The result is empty unless a series has the label.
			queries = append(queries, variableQuery.ReplaceAllString(v.Query, `group by ($2) ($1) unless on ($2) vector(1)`))
		}
	}
	variables := strings.NewReplacer("$cluster", cluster, "$__rate_interval", "5m")
	for panels := dashboard.Panels; len(panels) > 0; panels = append(panels[1:], panels[0].Panels...) {
		for _, target := range panels[0].Targets {
			queries = append(queries, variables.Replace(target.Expr))
		}
	}
	return queries
}
