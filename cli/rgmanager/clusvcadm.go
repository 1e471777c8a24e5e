// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rgmanager

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/settle"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/services"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

const (
	clusvcadmShort = "enable, disable and move services, like rgmanager's command"
	// moveTimeout limits the wait for a service to move. A move is a stop followed by a start, so the limit is
	// longer than the sum of the stop and start timeouts that "quorate convert" sets.
	moveTimeout  = 30 * time.Minute
	pollInterval = 100 * time.Millisecond
	// giveUpAfter limits how long clusvcadm waits for an idle cluster to react to a command. If the cluster stays idle
	// for this long, clusvcadm assumes that the command was refused.
	giveUpAfter = 3 * time.Second
)

var errNotDone = errors.New("the cluster did not perform the request; run crm_mon -1 and crm_resource --why to find the reason")

// An adminCommand is one invocation of clusvcadm.
type adminCommand struct {
	view
	verb, name, member string
}

func runClusvcadm(ctx context.Context, io *cli.IO, args []string) int {
	var o adminCommand
	cmd := &cobra.Command{Use: "clusvcadm", Short: clusvcadmShort, Args: cobra.NoArgs}
	for _, v := range [][3]string{
		{"enable", "e", "Clear the failures of `SERVICE` and start it"},
		{"disable", "d", "Stop `SERVICE` until it is enabled"},
		{"stop", "s", "Stop `SERVICE`, like --disable"},
		{"relocate", "r", "Move `SERVICE` to another node"},
		{"migrate", "M", "Move `SERVICE`, using live migration if possible"},
		{"restart", "R", "Restart `SERVICE` in place"},
		{"freeze", "Z", "Stop managing `SERVICE`, so that it is not recovered even if it fails"},
		{"unfreeze", "U", "Manage `SERVICE` again"},
		{"lock", "l", "Stop managing all services (maintenance mode)"},
		{"unlock", "u", "Manage all services again"},
	} {
		cli.AddVerb(cmd.Flags(), &o.verb, &o.name, v[0], v[1], strings.Contains(v[2], "`"), v[2])
	}
	cmd.Flags().StringVarP(&o.member, "member", "m", "", "The `NODE` to start the service on")
	cmd.Flags().BoolP("domain", "F", false, "Start the service according to its failover domain (the default)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.verb == "" {
			return errors.New("clusvcadm: expected a command, such as -r SERVICE -m NODE; --help lists the options")
		}
		return services.With(cmd.Context(), io, moveTimeout, o.run)
	}
	return cli.Execute(ctx, io, cmd, args)
}

func (o *adminCommand) run(ctx context.Context, c *services.Cluster) error {
	o.view = view{c}
	if o.verb == "lock" || o.verb == "unlock" {
		err := o.runTool(ctx, "crm_attribute", "-n", "maintenance-mode", "-v", strconv.FormatBool(o.verb == "lock"))
		if err == nil {
			o.IO.Printf("Resource groups %sed\n", o.verb)
		}
		return err
	}
	s := o.service(o.name)
	if s == nil {
		return fmt.Errorf("clusvcadm: Service does not exist: %s; run clustat to list the services", o.name)
	}
	o.name = s.ID
	if o.member != "" {
		n := o.FindNode(o.member)
		if n == nil || !slices.Contains(o.AvailableNodes(), n.Name) {
			return fmt.Errorf("clusvcadm: member %s cannot run services; the available members are: %s",
				o.member, strings.Join(o.AvailableNodes(), ", "))
		}
		o.member = n.Name
	}
	o.IO.Printf("%s...", o.announcement(serviceTitle(s)))
	if err := o.execute(ctx, s); err != nil {
		o.IO.Printf("Failure\n")
		return fmt.Errorf("clusvcadm: %s %s: %w", o.verb, serviceTitle(s), err)
	}
	o.IO.Printf("Success\n")
	if o.verb == "enable" || o.verb == "relocate" {
		o.IO.Printf("%s is now running on %s\n", serviceTitle(s), services.Owner(o.service(o.name)))
	}
	return nil
}

func (o *adminCommand) announcement(service string) string {
	who := services.IfElse(o.member == "", "Local machine", "Member "+o.member)
	switch o.verb {
	case "relocate", "migrate":
		return "Trying to " + o.verb + " " + service + services.IfElse(o.member == "", "", " to "+o.member)
	case "enable", "restart":
		return who + " trying to " + o.verb + " " + service
	}
	progressive := map[string]string{
		"disable":  "disabling",
		"stop":     "stopping",
		"freeze":   "freezing",
		"unfreeze": "unfreezing",
	}
	return who + " " + progressive[o.verb] + " " + service
}

func (o *adminCommand) execute(ctx context.Context, s *status.Resource) error {
	switch {
	case o.verb == "freeze" || o.verb == "unfreeze":
		return o.setMeta(ctx, "maintenance", strconv.FormatBool(o.verb == "freeze"))
	case isFrozen(s):
		return errors.New("the service is frozen: use -U or -u to unfreeze it")
	case o.verb == "enable":
		return o.enable(ctx, s)
	case o.verb == "disable" || o.verb == "stop":
		return o.disable(ctx)
	case s.Disabled():
		return errors.New("the service is disabled: use -e to start it")
	case o.verb == "restart":
		return o.runTool(ctx, "crm_resource", "--restart", "-r", o.name)
	}
	return o.relocate(ctx, services.Owner(s))
}

func (o *adminCommand) enable(ctx context.Context, s *status.Resource) error {
	// If the service is already running and the user named no node, keep the current node preference.
	// Clearing it could move the service.
	if o.member != "" || services.Owner(s) == "" {
		if err := o.preferNode(ctx, o.member); err != nil {
			return err
		}
	}
	if err := o.clearFailures(ctx, ""); err != nil {
		return err
	}
	if err := o.setMeta(ctx, "target-role", "Started"); err != nil {
		return err
	}
	return o.await(ctx, "started", o.member)
}

func (o *adminCommand) disable(ctx context.Context) error {
	if err := o.setMeta(ctx, "target-role", "Stopped"); err != nil {
		return err
	}
	// Clear the service's failures, so that the cluster retries a failed stop. rgmanager also retried the stop
	// when a user disabled a failed service.
	if err := o.clearFailures(ctx, ""); err != nil {
		return err
	}
	return o.await(ctx, "disabled", "")
}

// relocate moves the service to the node that the user named. If the user named no node, relocate tries the
// available nodes one after another, skipping the service's current node. If the service does not start on any
// node that was tried, relocate moves the service back to its original node.
func (o *adminCommand) relocate(ctx context.Context, from string) error {
	targets := []string{o.member}
	if o.member == "" {
		targets = slices.DeleteFunc(o.AvailableNodes(), func(n string) bool { return n == from })
	}
	if len(targets) == 0 {
		return errors.New("no other member can run the service")
	}
	for _, to := range targets {
		if err := errors.Join(o.preferNode(ctx, to), o.clearFailures(ctx, to)); err != nil {
			return err
		}
		if err := o.await(ctx, "started", to); !errors.Is(err, errNotDone) {
			return err
		}
	}
	return errors.Join(errNotDone, o.preferNode(ctx, from))
}

// preferNode makes the service prefer a node. The preference lasts until that node restarts. An
// empty node name removes the preference.
func (o *adminCommand) preferNode(ctx context.Context, node string) error {
	id := "clusvcadm-" + o.name
	if node != "" {
		e := location.Constraint{ID: id, Resource: o.name, Attribute: id, Score: "INFINITY"}.Element()
		req := cib.Request{Op: cib.OpModify, Section: "constraints", Data: document.Compact(e), CanCreate: true, Client: o.IO.Tool}
		if _, err := o.Store.Do(ctx, req); err != nil {
			return err
		}
		if err := o.Store.SetAttr(ctx, cib.AttrUpdate{Node: node, Name: id, Value: "here"}); err != nil {
			return err
		}
	}
	pins, err := o.Store.Attrs(ctx, id, "")
	for _, a := range pins {
		if a.Node != node {
			err = errors.Join(err, o.Store.SetAttr(ctx, cib.AttrUpdate{Node: a.Node, Name: id, Delete: true}))
		}
	}
	return err
}

// clearFailures clears the service's failures on one node or, if node is empty, on all
// nodes. This imitates rgmanager, which did not remember failures.
func (o *adminCommand) clearFailures(ctx context.Context, node string) error {
	for _, r := range services.Members(o.service(o.name)) {
		if err := o.Controller.Cleanup(ctx, crmd.CleanupRequest{Resource: r.ID, Node: node, FailuresOnly: true}); err != nil {
			return err
		}
	}
	return nil
}

// await waits until the service reaches the given state. If a node is given, the service
// must also be on that node.
func (o *adminCommand) await(ctx context.Context, state, node string) error {
	err := settle.Wait(ctx, settle.Options{Poll: pollInterval, GiveUp: giveUpAfter}, func() (settle.Progress, error) {
		if err := o.Refresh(ctx); err != nil {
			return settle.Busy, err
		}
		s := o.service(o.name)
		if s == nil {
			return settle.Busy, errors.New("the service was deleted")
		}
		return settle.ProgressOf(o.Idle, o.state(s) == state && (node == "" || services.Owner(s) == node)), nil
	})
	if errors.Is(err, settle.ErrIdle) {
		return errNotDone
	}
	return err
}

func (o *adminCommand) setMeta(ctx context.Context, name, value string) error {
	return o.runTool(ctx, "crm_resource", "-r", o.name, "--meta", "-p", name, "-v", value)
}

// runTool runs another tool. If that tool fails, its output becomes part of the error.
// Otherwise the output is discarded.
func (o *adminCommand) runTool(ctx context.Context, name string, args ...string) error {
	var output bytes.Buffer
	io := *o.IO
	io.Tool, io.Stdout, io.Stderr = name, &output, &output
	for _, t := range quick.Tools() {
		if t.Name == name && t.Run(ctx, &io, args) == 0 {
			return nil
		}
	}
	return fmt.Errorf("%s: %s", name, bytes.TrimSpace(output.Bytes()))
}
