// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsecret

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/internal/ssh"
)

// Options holds the entry points of the tools that cibsecret depends on.
type Options struct {
	// Resource runs crm_resource. cibsecret uses that tool to read and write resource parameters.
	Resource func(ctx context.Context, io *cli.IO, args []string) int
}

// Tools returns the cibsecret tool.
func Tools(o Options) []cli.Tool {
	return []cli.Tool{{
		Name: "cibsecret", Short: "keep passwords out of the configuration",
		Run: func(ctx context.Context, io *cli.IO, args []string) int { return run(ctx, o, io, args) },
	}}
}

type invocation struct {
	Options
	io      *cli.IO
	store   secret.Folder
	shell   ssh.Shell
	noCIB   bool
	receive bool
	key     secret.Key
}

func newInvocation(o Options, io *cli.IO) *invocation {
	return &invocation{Options: o, io: io, store: secret.Folder(io.Paths.Abs("/var/lib/pacemaker/lrm/secrets"))}
}

func run(ctx context.Context, o Options, io *cli.IO, args []string) int {
	c := newInvocation(o, io)
	cmd := &cobra.Command{
		Use:   "cibsecret {set|get|check|stash|unstash|delete|sync} [RESOURCE PARAMETER [VALUE]]",
		Short: "manage sensitive information in Pacemaker CIB",
		Args:  cobra.MaximumNArgs(4),
		RunE:  func(cmd *cobra.Command, args []string) error { return c.run(cmd.Context(), args) },
	}
	fs := cmd.Flags()
	fs.BoolVarP(&c.noCIB, "no-cib", "C", false, "Do not read or write the CIB")
	fs.StringVarP(&c.shell.Command, "rsh", "e", ssh.Default, "The remote shell `command` for reaching the other nodes")
	fs.BoolVar(&c.receive, "receive", false, "")
	_ = fs.MarkHidden("receive") // fails only for an unknown flag
	return cli.Execute(ctx, io, cmd, args)
}

// argumentCounts maps each command to the minimum and maximum number of arguments that it accepts.
var argumentCounts = map[string][2]int{
	"set": {2, 3}, "get": {2, 2}, "check": {2, 2}, "stash": {2, 2}, "unstash": {2, 2}, "delete": {2, 2}, "sync": {0, 0},
}

func (c *invocation) run(ctx context.Context, args []string) error {
	if c.receive && len(args) == 0 {
		return c.receiveUpdate()
	}
	if len(args) == 0 {
		return exit.Errorf(exit.Usage, "cibsecret: expected a command: set, get, check, stash, unstash, delete or sync")
	}
	verb, args := args[0], args[1:]
	n, known := argumentCounts[verb]
	if !known || len(args) < n[0] || len(args) > n[1] {
		return exit.Errorf(exit.Usage, "cibsecret: invalid command or arguments: %s; see cibsecret --help", verb)
	}
	if verb == "sync" {
		return c.sync(ctx)
	}
	r := Request{Action: Action(verb), Resource: args[0], Parameter: args[1]}
	if len(args) > 2 {
		r.Value = &args[2]
	}
	return c.do(ctx, r)
}

// An Action is something that [Do] can do with a secret.
type Action string

// These are the actions.
const (
	Set     Action = "set"     // store a value as a secret
	Get     Action = "get"     // print a secret
	Check   Action = "check"   // verify a secret's checksum
	Stash   Action = "stash"   // move a value from the configuration into a secret
	Unstash Action = "unstash" // move a secret back into the configuration
	Delete  Action = "delete"  // delete a secret and its parameter
)

// A Request is an action on one secret.
type Request struct {
	Action              Action
	Resource, Parameter string
	Value               *string // the value for [Set]; if it is nil, the value is read from standard input
}

// Do acts on a secret as cibsecret does. It is meant for other front ends, such as the crm shell.
func Do(ctx context.Context, io *cli.IO, o Options, r Request) error {
	c := newInvocation(o, io)
	c.shell.Command = ssh.Default
	return c.do(ctx, r)
}

// Replace stores a new value for a parameter that is already a secret, on all nodes. It does not change the configuration.
func Replace(ctx context.Context, io *cli.IO, key secret.Key, value string) error {
	if err := cibsource.RequireCluster(io); err != nil {
		return err
	}
	c := newInvocation(Options{}, io)
	c.key = key
	return c.distribute(ctx, value)
}

func (c *invocation) do(ctx context.Context, r Request) error {
	if !slices.Contains([]Action{Set, Get, Check, Stash, Unstash, Delete}, r.Action) || r.Value != nil && r.Action != Set {
		return exit.Errorf(exit.Usage, "cibsecret: invalid command or arguments: %s; see cibsecret --help", r.Action)
	}
	c.key = secret.Key{Resource: r.Resource, Param: r.Parameter}
	if c.noCIB && (r.Action == Stash || r.Action == Unstash) {
		return exit.Errorf(exit.Usage, "ERROR: no access to Pacemaker, %s not supported", r.Action)
	}
	if err := c.checkResourceExists(ctx); err != nil {
		return err
	}
	if r.Action == Get || r.Action == Check {
		return c.get(ctx, r.Action == Get)
	}
	if err := cibsource.RequireCluster(c.io); err != nil {
		return err
	}
	switch r.Action {
	case Set:
		return c.set(ctx, r.Value)
	case Stash:
		return c.stash(ctx)
	case Unstash:
		return c.unstash(ctx)
	default:
		return c.removeSecret(ctx, "-d", c.key.Param)
	}
}

// runCrmResource runs crm_resource on the resource, and returns the output and exit code.
func (c *invocation) runCrmResource(ctx context.Context, args ...string) (string, exit.Code) {
	var out, stderr bytes.Buffer
	quiet := *c.io
	quiet.Stdout, quiet.Stderr, quiet.Tool = &out, &stderr, "crm_resource"
	code := c.Resource(ctx, &quiet, append([]string{"-r", c.key.Resource}, args...))
	if code != 0 && out.Len() == 0 {
		return strings.TrimSpace(stderr.String()), exit.Code(code)
	}
	return strings.TrimSuffix(out.String(), "\n"), exit.Code(code)
}

// checkResourceExists returns an error if the resource is not in the configuration.
func (c *invocation) checkResourceExists(ctx context.Context) error {
	if c.noCIB {
		return nil
	}
	if output, code := c.runCrmResource(ctx, "-W"); code != exit.OK {
		return exit.Errorf(exit.NoSuch, "ERROR: %s", output)
	}
	return nil
}

// awaitLatestCIB waits until the local copy of the CIB has every acknowledged write.
func (c *invocation) awaitLatestCIB(ctx context.Context) error {
	if c.noCIB {
		return nil
	}
	store, err := cibsource.Open(c.io)
	if err == nil {
		defer func() { _ = store.Close() }()
		err = cibio.Sync(ctx, store, "cibsecret")
	}
	if err != nil {
		return cibsource.Failed("cibsecret: cannot read the configuration", err)
	}
	return nil
}

// configuredValue returns the parameter's value in the configuration, or "" if it is not set.
func (c *invocation) configuredValue(ctx context.Context) string {
	if c.noCIB {
		return secret.Placeholder
	}
	value, code := c.runCrmResource(ctx, "-g", c.key.Param)
	if code != exit.OK {
		return ""
	}
	return value
}

// configure runs crm_resource to change the configuration, unless c.noCIB is set.
func (c *invocation) configure(ctx context.Context, args ...string) error {
	if c.noCIB {
		return nil
	}
	if output, code := c.runCrmResource(ctx, args...); code != exit.OK {
		return exit.Errorf(code, "ERROR: the configuration was not changed: %s", output)
	}
	return nil
}

func (c *invocation) set(ctx context.Context, given *string) error {
	var value string
	if given != nil {
		value = *given
	} else {
		c.io.Printf("Enter value: ")
		line, err := bufio.NewReader(c.io.Stdin).ReadString('\n')
		if err != nil && line == "" {
			return exit.Errorf(exit.NoInput, "cibsecret: cannot read the value: %w", err)
		}
		value = strings.TrimRight(line, "\r\n")
	}
	if value == sensitive.Mask { // the mask keeps the current value
		var err error
		if value, err = c.store.Get(c.key); err != nil {
			return exit.Errorf(exit.Usage, `ERROR: %s=%s means "keep the current value", but there is none; enter the real value`,
				c.key.Param, sensitive.Mask)
		}
	}
	if err := c.awaitLatestCIB(ctx); err != nil {
		return err
	}
	if now := c.configuredValue(ctx); now != "" && now != secret.Placeholder && now != value {
		return exit.Errorf(exit.Config, "ERROR: resource %s already has a different value for parameter %s in the CIB; "+
			"please delete it first", c.key.Resource, c.key.Param)
	}
	return c.storeSecret(ctx, value)
}

// storeSecret stores a secret on all nodes, and then makes the configuration refer to the secret. The options are
// passed to crm_resource.
func (c *invocation) storeSecret(ctx context.Context, value string, options ...string) error {
	if err := c.distribute(ctx, value); err != nil {
		return err
	}
	return c.configure(ctx, append(options, "-p", c.key.Param, "-v", secret.Placeholder)...)
}

// distribute stores a secret on this node, and then on the others.
func (c *invocation) distribute(ctx context.Context, value string) error {
	if err := c.store.Set(c.key, value); err != nil {
		return exit.Errorf(exit.CantCreat, "ERROR: %w", err)
	}
	c.broadcast(ctx, update{Set: []item{{c.key, value}}})
	return nil
}

func (c *invocation) get(ctx context.Context, show bool) error {
	if c.configuredValue(ctx) != secret.Placeholder {
		return exit.Errorf(exit.Config, "ERROR: resource %s parameter %s not set as secret, nothing to check", c.key.Resource, c.key.Param)
	}
	value, err := c.store.Get(c.key)
	switch {
	case errors.Is(err, secret.ErrDigest):
		return exit.Errorf(exit.Digest, "ERROR: MD5 hash mismatch for resource %s parameter %s", c.key.Resource, c.key.Param)
	case err != nil:
		return exit.Errorf(exit.OSFile, "ERROR: no MD5 hash for resource %s parameter %s: %w", c.key.Resource, c.key.Param, err)
	case show:
		c.io.Printf("%s\n", value)
	}
	return nil
}

// stash moves a value from the configuration into a secret. It fails if the value changes while the secret is copied.
func (c *invocation) stash(ctx context.Context) error {
	if err := c.awaitLatestCIB(ctx); err != nil {
		return err
	}
	switch value := c.configuredValue(ctx); value {
	case "":
		return exit.Errorf(exit.NoSuch, "ERROR: nothing to stash for resource %s parameter %s", c.key.Resource, c.key.Param)
	case secret.Placeholder:
		return exit.Errorf(exit.Exists, "ERROR: resource %s parameter %s already set as secret, nothing to stash",
			c.key.Resource, c.key.Param)
	default:
		return c.storeSecret(ctx, value, "--if-value="+value)
	}
}

// unstash puts the value back into the configuration and then deletes the secret's files.
func (c *invocation) unstash(ctx context.Context) error {
	value, err := c.store.Get(c.key)
	if value == "" {
		return exit.Errorf(exit.NoSuch, "ERROR: nothing to unstash for resource %s parameter %s: %w", c.key.Resource, c.key.Param, err)
	}
	change := []string{"-p", c.key.Param, "-v", value}
	if c.configuredValue(ctx) == secret.Placeholder {
		change = append(change, "--if-value="+secret.Placeholder) // Otherwise crm_resource would keep the value secret.
	} else {
		c.io.Printf("WARNING: resource %s parameter %s not set as secret, "+
			"but we have local value so proceeding anyway\n", c.key.Resource, c.key.Param)
	}
	return c.removeSecret(ctx, change...)
}

// removeSecret removes a secret from the configuration, waits until the cluster is idle, and then deletes the secret
// itself. It changes the configuration by running crm_resource with the given arguments.
//
// The wait is necessary because the change may restart the resource. The stop operation runs with the old parameters,
// so it still needs the secret.
func (c *invocation) removeSecret(ctx context.Context, change ...string) error {
	if err := c.configure(ctx, change...); err != nil {
		return err
	}
	if !c.noCIB {
		if output, code := c.runCrmResource(ctx, "--wait"); code != exit.OK {
			return exit.Errorf(code, "ERROR: the configuration was changed, "+
				"but the secret was kept because the resource might need it to stop. "+
				"Run 'cibsecret delete --no-cib %s %s' after the resource has restarted. "+
				"Waiting for the cluster failed: %s", c.key.Resource, c.key.Param, output)
		}
	}
	if err := c.store.Remove(c.key); err != nil {
		return exit.Errorf(exit.OSFile, "ERROR: %w", err)
	}
	c.broadcast(ctx, update{Gone: []secret.Key{c.key}})
	return nil
}
