// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmrule

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/iso8601"
)

// Tools returns the crm_rule tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_rule", Short: "check whether a rule is in effect", Run: Run}}
}

// options holds the parsed command line.
type options struct {
	check bool
	rules []string
	xml   string
	date  string
	out   *output.Report
}

// Run is the entry point of crm_rule.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	o := &options{out: output.NewReport("crm_rule", args)}
	cmd := &cobra.Command{
		Use: "crm_rule", Short: "evaluate rules from the Pacemaker configuration",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return o.out.Run(io, func() error { return o.run(cmd.Context(), io) })
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&o.check, "check", "c", false, "Check whether rules are in effect")
	fs.StringArrayVarP(&o.rules, "rule", "r", nil, "The `id` of a rule to check; may be given more than once")
	fs.StringVarP(&o.date, "date", "d", "", "Evaluate the rules for this `date` instead of the current time")
	fs.StringVarP(&o.xml, "xml-text", "X", "", "Look for the rules in this `XML` instead of the CIB (- means standard input)")
	o.out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func (o *options) run(ctx context.Context, io *cli.IO) error {
	switch {
	case !o.check:
		return exit.Errorf(exit.Usage, "No mode operation given")
	case len(o.rules) == 0:
		return exit.Errorf(exit.Usage, "--check requires use of --rule=")
	}
	now := time.Now()
	if o.date != "" {
		var err error
		if now, err = iso8601.ParseTime(o.date, time.Local, now); err != nil { //nolint:gosmopolitan // the user enters dates in local time
			return exit.Errorf(exit.DataErr, "Invalid date specified: '%s'", o.date)
		}
	}
	root, err := o.input(ctx, io)
	if err != nil {
		return err
	}
	code := exit.OK
	for _, id := range o.rules {
		v := checkRule(root, id, now)
		o.show(id, v)
		if v.code != exit.OK {
			code = v.code
		}
	}
	return exit.Silent(code)
}

func (o *options) input(ctx context.Context, io *cli.IO) (*etree.Element, error) {
	switch o.xml {
	case "":
		root, err := cibsource.Load(ctx, io)
		if err != nil {
			return nil, cibsource.Failed("Could not read the CIB", err)
		}
		return root, nil
	case "-":
		root, err := cibsource.Parse(io.Stdin)
		if err != nil {
			o.out.Log("error", "%v", err)
			return nil, exit.Errorf(exit.DataErr, "Couldn't parse input from STDIN")
		}
		return root, nil
	}
	root, err := cibsource.Parse(strings.NewReader(o.xml))
	if err != nil {
		o.out.Log("error", "%v", err)
		return nil, exit.Errorf(exit.DataErr, "Couldn't parse input string: %s", o.xml)
	}
	return root, nil
}

func (o *options) show(id string, v verdict) {
	o.out.Add(document.New("rule-check", "rule-id", id, "rc", strconv.Itoa(int(v.code))))
	if v.problem != "" {
		o.out.Complain("Could not determine whether rule %s is in effect: %s", id, v.problem)
		return
	}
	o.out.Printf("Rule %s %s\n", id, v.text)
}

// A verdict is the result of checking one rule. If the rule could not be checked, the "problem" field holds the
// reason.
type verdict struct {
	code          exit.Code
	text, problem string
}

// checkRule finds a rule and determines whether it is in effect. Only its date expression is evaluated.
func checkRule(root *etree.Element, id string, now time.Time) verdict {
	var found []*etree.Element
	for r := range document.All(root, "rule") {
		if document.ID(r) == id {
			found = append(found, r)
		}
	}
	switch len(found) {
	case 0:
		return verdict{code: exit.NoSuch, problem: "Rule not found"}
	case 1:
	default:
		return verdict{code: exit.Multiple, problem: "Found more than one rule with matching ID"}
	}
	dates := slices.Collect(document.All(found[0], "date_expression"))
	switch len(dates) {
	case 0:
		return verdict{code: exit.UnimplementFeature, problem: "Rule does not have a date expression"}
	case 1:
	default:
		return verdict{code: exit.UnimplementFeature, problem: "Rule has more than one date expression"}
	}
	recurs := strings.EqualFold(document.Get(dates[0], "operation"), "date_spec")
	if recurs && document.Get(document.Child(dates[0], "date_spec"), "years") == "" {
		return verdict{
			code:    exit.UnimplementFeature,
			problem: "Rule must either not use date_spec, or use date_spec with years=",
		}
	}
	switch rule.Date(dates[0], &rule.Input{Now: now}) {
	case rule.Early:
		return verdict{code: exit.NotYetInEffect, text: "has not yet taken effect"}
	case rule.Over:
		return verdict{code: exit.Expired, text: "is expired"}
	case rule.InEffect:
		if recurs {
			return verdict{text: "satisfies conditions"}
		}
		return verdict{text: "is still in effect"}
	}
	return verdict{code: exit.Config, problem: "Error parsing rule"}
}
