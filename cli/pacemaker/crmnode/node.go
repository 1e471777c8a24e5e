// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	stdio "io"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/crmd"
)

// nodeOptions holds the parsed command line of crm_node. If several commands are given, the last
// one wins.
type nodeOptions struct {
	verb, arg, as string
	force         bool
	body          *etree.Element // the body of the XML result
}

// RunNode is the entry point of crm_node.
func RunNode(ctx context.Context, io *cli.IO, args []string) int {
	var o nodeOptions
	cmd := &cobra.Command{
		Use: "crm_node", Short: "show the cluster's nodes and membership",
		RunE: func(cmd *cobra.Command, _ []string) error { return o.runAndPrint(cmd.Context(), io, args) },
	}
	fs := cmd.Flags()
	cli.AddVerb(fs, &o.verb, &o.arg, "cluster-id", "i", false, "show this node's id")
	cli.AddVerb(fs, &o.verb, &o.arg, "list", "l", false, "list all known nodes")
	cli.AddVerb(fs, &o.verb, &o.arg, "name", "n", false, "show the name of this node")
	cli.AddVerb(fs, &o.verb, &o.arg, "partition", "p", false, "list the members of this partition")
	cli.AddVerb(fs, &o.verb, &o.arg, "quorum", "q", false, "print 1 if this partition has quorum, and 0 otherwise")
	cli.AddVerb(fs, &o.verb, &o.arg, "name-for-id", "N", true, "show the name of the node with this `id`")
	cli.AddVerb(fs, &o.verb, &o.arg, "remove", "R", true, "remove the stopped node with this `name` from the cluster")
	fs.BoolVarP(&o.force, "force", "f", false, "allow dangerous commands")
	fs.CountP("verbose", "V", "accepted for compatibility")
	fs.BoolP("quiet", "Q", false, "accepted for compatibility")
	fs.BoolP("corosync", "C", false, "accepted for compatibility")
	_ = fs.MarkHidden("corosync")
	output.Add(cmd, io, args, &o.as)
	return cli.Execute(ctx, io, cmd, args)
}

// runAndPrint runs the command and prints its result in the requested format.
func (o *nodeOptions) runAndPrint(ctx context.Context, io *cli.IO, args []string) error {
	as := output.Format(o.as)
	if as != output.XML {
		return o.run(ctx, io)
	}
	silent := *io
	silent.Stdout = stdio.Discard
	err := o.run(ctx, &silent)
	res := output.Result{Request: io.CommandLine("crm_node", args), Code: exit.Of(err)}
	if err != nil {
		res.Errors = strings.Split(err.Error(), "\n")
		return errors.Join(res.Write(io.Stdout), exit.Silent(res.Code))
	}
	if o.body != nil {
		res.Body = []*etree.Element{o.body}
	}
	return res.Write(io.Stdout)
}

func (o *nodeOptions) run(ctx context.Context, io *cli.IO) error {
	switch o.verb {
	case "":
		return exit.Errorf(exit.Usage, "crm_node: specify one of -i, -l, -n, -p, -q, -N, -R; see crm_node --help")
	case "remove":
		if !o.force {
			return exit.Errorf(exit.Usage,
				"The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, "+
					"the --force flag is required in order to proceed.")
		}
		if err := cibsource.RequireCluster(io); err != nil {
			return err
		}
	case "name":
		if name := io.Env("OCF_RESKEY_CRM_meta_on_node"); name != "" {
			io.Printf("%s\n", name)
			o.body = document.New("node-info", "nodeid", "0", "uname", name)
			return nil
		}
	}
	return withController(ctx, io, defaultTimeout, func(ctx context.Context, c crmd.Controller) error {
		switch o.verb {
		case "cluster-id", "name", "quorum":
			return o.queryLocalNode(ctx, io, c)
		case "remove":
			return removeNode(ctx, io, c, o.arg)
		}
		return o.queryPeers(ctx, io, c)
	})
}

// Remove removes a stopped node from the cluster as crm_node does. It is meant for other front ends, such as the crm
// shell.
func Remove(ctx context.Context, io *cli.IO, name string) error {
	o := nodeOptions{verb: "remove", arg: name, force: true}
	return o.run(ctx, io)
}

// removeNode asks the local controller to remove a node from the cluster, and then deletes the node's entry from
// the CIB configuration.
//
// The local controller deletes the entry too, but it replies before its deletion has been written to disk.
func removeNode(ctx context.Context, io *cli.IO, c crmd.Controller, name string) error {
	store, err := cibsource.Open(io)
	if err == nil {
		defer func() { _ = store.Close() }()
		name = spellingInCIB(ctx, store, name)
	}
	if err := c.RemoveNode(ctx, name); err != nil {
		return err
	}
	if err == nil {
		path := "/cib/configuration/nodes/node[@uname=" + xpath.Literal(name) + "]"
		_, err = store.Do(ctx, cib.Request{Op: cib.OpDelete, XPath: path, Client: "crm_node"})
	}
	if err != nil {
		return cibsource.Failed("crm_node: Could not remove "+name+" from the CIB", err)
	}
	return nil
}

// spellingInCIB returns a node's name with the capitalization that the nodes section of the CIB uses. This matters
// because node names are case-insensitive, whereas the XPath expressions that delete a node are case-sensitive. If
// the CIB has no entry for the node, spellingInCIB returns the name unchanged.
func spellingInCIB(ctx context.Context, store cib.Store, name string) string {
	root, err := cibio.Read(ctx, store)
	if err != nil {
		// Ignore the error. If the CIB is unreachable, the later attempt to delete the node reports that.
		return name
	}
	spelling := name
	for e := range document.Children(document.Section(root, "nodes"), "node") {
		switch uname := document.Get(e, "uname"); {
		case uname == name:
			return name
		case strings.EqualFold(uname, name):
			spelling = uname
		}
	}
	return spelling
}

// queryLocalNode implements the crm_node options --cluster-id, --name and --quorum.
func (o *nodeOptions) queryLocalNode(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	st, err := c.Status(ctx)
	if err != nil {
		return err
	}
	switch o.verb {
	case "cluster-id":
		io.Printf("%d\n", st.ID)
		o.body = document.New("node-info", "nodeid", fmt.Sprint(st.ID))
	case "name":
		io.Printf("%s\n", st.Node)
		o.body = document.New("node-info", "nodeid", fmt.Sprint(st.ID), "uname", st.Node)
	default:
		quorate := 0
		if st.Quorate {
			quorate = 1
		}
		io.Printf("%d\n", quorate)
		o.body = document.New("cluster-info", "quorum", strconv.FormatBool(st.Quorate))
	}
	return nil
}

// queryPeers implements the crm_node options --list, --partition and --name-for-id.
func (o *nodeOptions) queryPeers(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	peers, err := c.Peers(ctx)
	if err != nil {
		return err
	}
	slices.SortFunc(peers, func(a, b crmd.Peer) int { return cmp.Compare(a.ID, b.ID) })
	o.body = document.New("nodes")
	for _, p := range peers {
		if o.verb == "list" || o.verb == "partition" && p.State == "member" {
			document.Add(o.body, "node", "id", fmt.Sprint(p.ID), "name", p.Name, "state", p.State)
		}
		switch o.verb {
		case "list":
			io.Printf("%d %s %s\n", p.ID, p.Name, p.State)
		case "partition":
			if p.State == "member" {
				io.Printf("%s ", p.Name)
			}
		case "name-for-id":
			if strconv.FormatUint(uint64(p.ID), 10) == o.arg {
				io.Printf("%s\n", p.Name)
				o.body = document.New("node-info", "nodeid", fmt.Sprint(p.ID), "uname", p.Name)
				return nil
			}
		}
	}
	switch o.verb {
	case "partition":
		io.Printf("\n")
	case "name-for-id":
		return exit.Errorf(exit.NoHost, "Node is not known to cluster")
	}
	return nil
}
