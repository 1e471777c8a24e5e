// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/value"
)

// adminOptions holds the parsed command line of crmadmin.
type adminOptions struct {
	verb, arg, timeout, as string
	quiet, bash            bool
	request                []string
	body                   []*etree.Element
}

// RunAdmin is the entry point of crmadmin.
func RunAdmin(ctx context.Context, io *cli.IO, args []string) int {
	o := adminOptions{request: io.CommandLine("crmadmin", args)}
	cmd := &cobra.Command{
		Use: "crmadmin", Short: "query the cluster's controllers",
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), io) },
	}
	fs := cmd.Flags()
	cli.AddVerb(fs, &o.verb, &o.arg, "status", "S", true, "show the state of the controller on the given `node`")
	cli.AddVerb(fs, &o.verb, &o.arg, "pacemakerd", "P", false, "show the state of the daemons on the local node")
	cli.AddVerb(fs, &o.verb, &o.arg, "dc_lookup", "D", false, "show which node is the designated controller")
	nodes := cli.AddVerb(fs, &o.verb, &o.arg, "nodes", "N", true, "list the nodes of this `type`: all, cluster, guest, remote")
	argv.OptionalValue(nodes, "all")
	fs.StringVarP(&o.timeout, "timeout", "t", "30s", "`time` to wait for an answer")
	fs.BoolVarP(&o.bash, "bash-export", "B", false, "with -N, print the nodes as shell export commands")
	fs.BoolVarP(&o.quiet, "quiet", "q", false, "print only the value")
	fs.StringP("ipc-name", "i", "", "accepted for compatibility")
	fs.BoolP("health", "H", false, "accepted for compatibility")
	_, _ = fs.MarkHidden("ipc-name"), fs.MarkHidden("health")
	fs.CountP("verbose", "V", "accepted for compatibility")
	output.Add(cmd, io, args, &o.as).List = o.listHeading
	return cli.Execute(ctx, io, cmd, args)
}

// listHeading implements [output.Style.List].
func (o *adminOptions) listHeading() (heading, prefix string) {
	if o.verb == "nodes" {
		return "nodes", ""
	}
	return "", ""
}

func (o *adminOptions) run(ctx context.Context, io *cli.IO) error {
	timeout, ok := value.Duration(o.timeout)
	if !ok {
		return exit.Errorf(exit.Usage, "crmadmin: invalid timeout: %s", o.timeout)
	}
	timeout = cmp.Or(timeout, defaultTimeout)
	err := o.runCommand(ctx, io, timeout)
	if err != nil {
		err = commandFailed(err, timeout)
	}
	if o.as != "xml" || o.verb == "" {
		return err
	}
	res := output.Result{Request: o.request, Body: o.body, Code: exit.Of(err)}
	if err != nil {
		res.Errors = strings.Split(err.Error(), "\n")
		return errors.Join(res.Write(io.Stdout), exit.Silent(exit.Of(err)))
	}
	return res.Write(io.Stdout)
}

func (o *adminOptions) runCommand(ctx context.Context, io *cli.IO, timeout time.Duration) error {
	switch o.verb {
	case "":
		return exit.Errorf(exit.Usage, "error: Must specify a command option")
	case "nodes":
		return o.listNodes(ctx, io)
	}
	return withController(ctx, io, timeout, func(ctx context.Context, c crmd.Controller) error {
		st, err := c.Status(ctx)
		if err != nil {
			return err
		}
		switch o.verb {
		case "dc_lookup":
			return o.showDC(io, st)
		case "pacemakerd":
			return o.showDaemonState(io)
		}
		return o.showControllerState(ctx, io, c, st)
	})
}

// commandFailed converts an error into the message that Pacemaker's crmadmin prints when a command
// fails.
func commandFailed(err error, waited time.Duration) error {
	code := exit.Of(err)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return exit.Errorf(exit.Timeout, "error: No reply received from controller before timeout (%dms)\n"+
			"error: Command failed: Connection timed out", waited.Milliseconds())
	case code == exit.Disconnect:
		return exit.Errorf(code, "%s\nerror: Command failed: Connection refused", err.Error())
	case code == exit.NoInput:
		return exit.Errorf(code, "error: Command failed: Input file not available")
	}
	return err
}

func (o *adminOptions) showDC(io *cli.IO, st crmd.Status) error {
	switch {
	case o.as == "xml":
		o.body = []*etree.Element{document.New("dc", "node_name", st.DC)}
	case st.DC == "":
		return exit.Errorf(exit.NoSuch, "DC is not yet elected")
	case o.quiet:
		io.Printf("%s\n", st.DC)
	default:
		io.Printf("Designated Controller is: %s\n", st.DC)
	}
	return nil
}

func (o *adminOptions) showDaemonState(io *cli.IO) error {
	now := time.Now().UTC().Format("2006-01-02 15:04:05Z")
	switch {
	case o.as == "xml":
		o.body = []*etree.Element{document.New("pacemakerd", "sys_from", "pacemakerd", "state", "running", "last_updated", now)}
	case o.quiet:
		io.Printf("running\n")
	default:
		io.Printf("Status of pacemakerd: 'Pacemaker is running' (last updated %s)\n", now)
	}
	return nil
}

// showControllerState shows the state of a node's controller.
func (o *adminOptions) showControllerState(ctx context.Context, io *cli.IO, c crmd.Controller, st crmd.Status) error {
	if !strings.EqualFold(o.arg, st.Node) {
		var err error
		if st, err = c.NodeStatus(ctx, o.arg); errors.Is(err, crmd.ErrNoNode) {
			err = context.DeadlineExceeded // report an unknown node as a timeout, as Pacemaker's crmadmin does
		}
		if err != nil {
			return err
		}
	}
	state := st.State
	switch {
	case o.as == "xml":
		o.body = []*etree.Element{document.New("crmd", "node_name", o.arg, "state", state, "result", "ok")}
	case o.quiet:
		io.Printf("%s\n", state)
	default:
		io.Printf("Controller on %s in state %s: ok\n", o.arg, state)
	}
	return nil
}

// listNodes lists the nodes of the configuration by kind.
func (o *adminOptions) listNodes(ctx context.Context, io *cli.IO) error {
	store, err := cibsource.Open(io)
	if err != nil {
		return exit.Silent(exit.NoInput)
	}
	defer func() { _ = store.Close() }()
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return &exit.ErrorCode{Code: exit.NoInput, Err: err, Msg: err.Error()}
	}
	list := document.New("nodes")
	for _, n := range configuredNodes(root) {
		if o.arg != "" && o.arg != "all" && o.arg != "true" && !strings.Contains(","+o.arg+",", ","+n.kind+",") {
			continue
		}
		document.Add(list, "node", "type", n.kind, "name", n.name, "id", n.id)
		if o.as != "xml" {
			io.Printf("%s\n", nodeLine(o, n.kind, n.name, n.id))
		}
	}
	o.body = []*etree.Element{list}
	if len(list.Child) == 0 && o.as != "xml" {
		io.Printf("No nodes configured\n")
	}
	return nil
}

// A node is one entry in the output of crmadmin --nodes.
type node struct{ kind, name, id string }

// configuredNodes lists the nodes in the configuration, grouped by kind. It omits the nodes that bundles
// create.
func configuredNodes(root *etree.Element) []node {
	var list []node
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if typ := document.Get(n, "type"); typ == "" || typ == "member" {
			list = append(list, node{"cluster", document.Get(n, "uname"), document.ID(n)})
		}
	}
	var remote []node
	for p := range document.All(document.Section(root, "resources"), "primitive") {
		for set := range document.Children(p, "meta_attributes") {
			if nv := document.ChildWith(set, "nvpair", "name", "remote-node"); nv != nil {
				name := document.Get(nv, "value")
				list = append(list, node{"guest", name, name})
			}
		}
		if document.Get(p, "type") == "remote" && document.Get(p, "provider") == "pacemaker" {
			remote = append(remote, node{"remote", document.ID(p), document.ID(p)})
		}
	}
	return append(list, remote...)
}

func nodeLine(o *adminOptions, kind, name, id string) string {
	switch {
	case o.bash:
		return fmt.Sprintf("export %s=%s", name, id)
	case o.quiet:
		return name
	}
	return fmt.Sprintf("%s node: %s (%s)", kind, name, id)
}
