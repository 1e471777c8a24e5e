// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerttool

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/alert"
)

const (
	short = "send a test alert to the configured recipients"
	// systemdPath is the search path that systemd gives to the daemons, and that they pass on to agents.
	systemdPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	// controllerTimeout limits the wait for the node's name.
	controllerTimeout = 5 * time.Second
)

// Tools returns the "quorate alert" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "alert", Short: short, Dir: cli.NoLink, Run: run}}
}

func run(ctx context.Context, io *cli.IO, args []string) int {
	var kind string
	cmd := &cobra.Command{
		Use:   "alert test [ID…]",
		Short: short,
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || args[0] != "test" {
				return exit.Errorf(exit.Usage, "quorate alert: expected test [ID…]")
			}
			if !slices.Contains([]alerts.Kind{"", alerts.Node, alerts.Fencing, alerts.Resource, alerts.Attribute}, alerts.Kind(kind)) {
				return exit.Errorf(exit.Usage, "quorate alert: unknown kind %q; use node, fencing, resource or attribute", kind)
			}
			return test(cmd.Context(), io, alerts.Kind(kind), args[1:])
		},
	}
	cmd.Flags().StringVarP(&kind, "kind", "k", "",
		"The `kind` of event: node, fencing, resource or attribute (default: the first kind that each alert selects)")
	return cli.Execute(ctx, io, cmd, args)
}

// test runs the agents of the alerts with the given IDs, or of all alerts, one after the other.
func test(ctx context.Context, io *cli.IO, kind alerts.Kind, ids []string) error {
	// The daemons of a node with a root directory of its own can belong to any user.
	if !cibsource.Administrator() && io.Paths.Root == "" {
		return exit.Errorf(exit.InsufficientPriv, "quorate alert: alert agents run as the user hacluster; run the command as root")
	}
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return cibsource.Failed("quorate alert", err)
	}
	node, id := localNode(ctx, io)
	calls, err := selectCalls(root, alerts.Read(root, time.Now()).SampleCalls(kind, node, id, time.Now()), ids)
	if err != nil {
		return exit.Errorf(exit.NoSuch, "quorate alert: %w", err)
	}
	log := slog.New(slog.NewTextHandler(io.Stderr, nil))
	runner := alert.New(append([]string{systemdPath}, envfile.OfDaemons(io.Paths, log).List()...), clock.Runtime(), log)
	defer syscall.Umask(syscall.Umask(lrmd.AgentUmask))
	failed := 0
	for _, call := range calls {
		if ctx.Err() != nil {
			return exit.Errorf(exit.Error, "quorate alert: interrupted")
		}
		if !deliver(ctx, io, runner, call) {
			failed++
		}
	}
	if failed > 0 {
		return exit.Errorf(exit.Error, "quorate alert: %d of %d calls failed on %s", failed, len(calls), node)
	}
	return nil
}

// localNode returns the name and ID of this node. If the controller does not answer, it returns the host name and 0.
func localNode(ctx context.Context, io *cli.IO) (string, uint32) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	if controller, err := cibsource.Controller(io); err == nil {
		defer func() { _ = controller.Close() }()
		if st, err := controller.Status(ctx); err == nil {
			return st.Node, st.ID
		}
	}
	name, _ := os.Hostname()
	return name, 0
}

// selectCalls returns the calls of the alerts with the given IDs, or all calls if there are no IDs.
func selectCalls(root *etree.Element, calls []alerts.Call, ids []string) ([]alerts.Call, error) {
	var configured []string
	for e := range document.Children(document.Section(root, "alerts"), "alert") {
		configured = append(configured, document.ID(e))
	}
	if len(configured) == 0 {
		return nil, errors.New("no alert is configured; add one with 'crm configure alert'")
	}
	for _, id := range ids {
		if !slices.Contains(configured, id) {
			return nil, fmt.Errorf("there is no alert %q; the alerts are %s", id, strings.Join(configured, ", "))
		}
		if !slices.ContainsFunc(calls, func(c alerts.Call) bool { return c.ID == id }) {
			return nil, fmt.Errorf("the alert %s is disabled, or does not select this kind of event", id)
		}
	}
	if len(calls) == 0 {
		return nil, errors.New("every alert is disabled, or does not select this kind of event")
	}
	return slices.DeleteFunc(calls, func(c alerts.Call) bool { return len(ids) > 0 && !slices.Contains(ids, c.ID) }), nil
}

// deliver runs one agent, prints its outcome and output, and reports whether it succeeded.
func deliver(ctx context.Context, io *cli.IO, runner *alert.Runner, call alerts.Call) bool {
	out, err := runner.Run(ctx, lrmd.Alert(call))
	if err != nil {
		out.Err = err
	}
	head := call.ID
	if recipient := call.Env["CRM_alert_recipient"]; recipient != "" {
		head += " to " + recipient
	}
	verdict, ok := describe(call, out)
	secrets := secret.Among(call.Env, call.Env)
	say := func(line string) { io.Printf("%s\n", quote.Line(string(secrets.Blank([]byte(line))))) }
	say(fmt.Sprintf("%s (%s event): %s", head, call.Env["CRM_alert_kind"], verdict))
	for line := range strings.Lines(string(secrets.Blank(out.Stdout))) {
		say("  stdout: " + strings.TrimSuffix(line, "\n"))
	}
	for line := range strings.Lines(string(secrets.Blank(out.Stderr))) {
		say("  stderr: " + strings.TrimSuffix(line, "\n"))
	}
	return ok
}

// describe says how an agent ended, and reports whether it succeeded.
func describe(call alerts.Call, out exec.Outcome) (string, bool) {
	_, missing := os.Stat(call.Path)
	switch {
	case out.Err == nil && out.Code == 0 && out.Signal == 0 && !out.TimedOut && !out.Cancelled:
		return "OK, exit status 0", true
	case errors.Is(missing, fs.ErrNotExist):
		return "FAILED, " + call.Path + " does not exist on this node", false
	case out.Err != nil:
		return fmt.Sprintf("FAILED, cannot run %s: %v", call.Path, out.Err), false
	case out.TimedOut:
		return fmt.Sprintf("FAILED, killed after its timeout of %v", call.Timeout), false
	case out.Cancelled:
		return "interrupted", false
	case out.Signal != 0:
		return fmt.Sprintf("FAILED, killed by signal %d (%v)", int(out.Signal), out.Signal), false
	}
	return fmt.Sprintf("FAILED, exit status %d", out.Code), false
}
