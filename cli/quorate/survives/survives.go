// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package survives implements "quorate survives", which shows which failures each resource
// would survive. Package crmd/survival performs the analysis, on either the running cluster or
// a saved CIB.
package survives

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd/survival"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/pengine/explain"
)

const short = "show whether each resource would survive the failure of any one component"

type options struct {
	ring      string
	require   []string
	all, json bool
}

// Tools returns the "quorate survives" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "survives", Short: short, Dir: cli.NoLink, Computes: true, Run: runSurvives}}
}

func runSurvives(ctx context.Context, io *cli.IO, args []string) int {
	var o options
	cmd := &cobra.Command{
		Use: "survives [RESOURCE…]", Short: short, Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, ids []string) error {
			return o.run(ctx, io, ids)
		},
	}
	fs := cmd.Flags()
	fs.StringVarP(&o.ring, "config", "c", "",
		"read the votes and links from this `file` instead of the node's corosync.conf")
	fs.StringSliceVarP(&o.require, "require", "r", nil,
		"exit with status 1 unless the resources survive every failure of these `kinds`: node, link, fence-device, disk, arbiter")
	fs.BoolVarP(&o.all, "all", "a", false, "also list failures that leave a resource unaffected")
	fs.BoolVar(&o.json, "json", false, "print every outcome as JSON")
	return cli.Execute(ctx, io, cmd, args)
}

func (o *options) run(ctx context.Context, io *cli.IO, ids []string) error {
	for _, k := range o.require {
		if !slices.Contains(survival.Kinds(), survival.Kind(k)) {
			return exit.Errorf(exit.Usage, "--require: %q is not one of %s", k, survival.Kinds())
		}
	}
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return err
	}
	ring, err := o.loadCorosyncConf(io)
	if err != nil {
		return err
	}
	rep, err := survival.Assess(survival.Input{CIB: root, Ring: ring, Now: time.Now(), Only: ids, Canceled: ctx.Err})
	switch {
	case errors.Is(err, explain.ErrUnknownResource):
		return exit.Errorf(exit.NoSuch, "%s", strings.TrimPrefix(err.Error(), "explain: "))
	case errors.Is(err, survival.ErrNoNodes):
		return exit.Errorf(exit.Config, "no node is online in this CIB: use cibadmin --query to save the CIB with its status section")
	case err != nil:
		return exit.Errorf(exit.Config, "%v", err)
	}
	if !o.json {
		o.print(io, rep)
	} else if err := json.NewEncoder(io.Stdout).Encode(rep); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return o.check(rep)
}

// loadCorosyncConf loads corosync.conf. If the tool reads a saved CIB and --config is not given,
// loadCorosyncConf returns nil, because that CIB may belong to another cluster.
func (o *options) loadCorosyncConf(io *cli.IO) (*conf.Config, error) {
	if o.ring == "" && io.Env("CIB_file") != "" {
		if slices.Contains(o.require, string(survival.Link)) || slices.Contains(o.require, string(survival.Arbiter)) {
			return nil, exit.Errorf(exit.Usage,
				"cannot check the loss of a link or an arbiter from a saved CIB alone: "+
					"specify the cluster's corosync.conf with --config")
		}
		io.Errorf("Without --config, the analysis ignores links and assumes that each node has one vote " +
			"and that a two-node cluster sets two_node.\n")
		return nil, nil
	}
	ring, err := conf.Load(cmp.Or(o.ring, io.Paths.CorosyncConf()))
	if err != nil {
		return nil, exit.Errorf(exit.Config, "cannot read the votes and links from corosync.conf: %v", err)
	}
	return ring, nil
}

func (o *options) check(rep *survival.Report) error {
	for _, r := range rep.Resources {
		for _, out := range r.Outcomes {
			if !out.Verdict.Survives() && slices.Contains(o.require, string(out.Failure.Kind)) {
				return exit.Errorf(exit.Error, "%s does not survive the loss of %s", r.ID, out.Failure)
			}
		}
	}
	return nil
}

// print writes the report, with one paragraph per resource. Resources with identical results share
// a paragraph.
func (o *options) print(io *cli.IO, rep *survival.Report) {
	var texts []string
	ids := map[string][]string{}
	for _, r := range rep.Resources {
		text := o.paragraph(r.Outcomes)
		if ids[text] == nil {
			texts = append(texts, text)
		}
		ids[text] = append(ids[text], r.ID)
	}
	for _, text := range texts {
		io.Printf("%s: %s", strings.Join(ids[text], " "), text)
	}
	if len(rep.Stopped) > 0 {
		io.Printf("Not running: %s\n", strings.Join(rep.Stopped, " "))
	} else if len(texts) == 0 {
		io.Printf("No resources\n")
	}
}

func (o *options) paragraph(outcomes []survival.Outcome) string {
	width, survived := 0, 0
	for _, out := range outcomes {
		width = max(width, len(out.Failure.String()))
	}
	var b strings.Builder
	for _, out := range outcomes {
		word := out.Verdict.String()
		if out.Verdict.Survives() {
			survived++
		} else {
			word = strings.ToUpper(word)
		}
		if out.Verdict != survival.Unaffected || o.all {
			fmt.Fprintln(&b, strings.TrimRight(fmt.Sprintf("  %-*s  %-11s  %s", width, out.Failure, word, out.Detail), " "))
		}
		for line := range strings.Lines(out.Explanation) {
			b.WriteString("      " + line)
		}
	}
	return fmt.Sprintf("%d of %d failures survived\n%s", survived, len(outcomes), b.String())
}
