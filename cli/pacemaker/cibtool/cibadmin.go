// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/patchset"
	"github.com/quorate/quorate/internal/value"
)

// adminFlags are the options of cibadmin.
type adminFlags struct {
	verb string // the name of the last command on the command line, such as "query"
	// The field dangerous is set if any command on the command line needs --force, even if a later one replaces it.
	dangerous bool
	// The field empty holds the schema for --empty. It is defaultSchema if the user has named none.
	empty                                                              string
	feature, updateStatus                                              bool
	force, sync, local, allowCreate, noChildren, nodePath, score, pipe bool
	// noBroadcast is set by --no-bcast. That option asks the tool not to send a change to the other nodes.
	noBroadcast bool
	// quiet makes cibadmin print a digest without the label that normally precedes it.
	quiet                                        bool
	verbose                                      int
	timeout                                      string
	user, text, file, scope, xpath, node, access string
}

func cibadmin(ctx context.Context, io *cli.IO, args []string) int {
	var f adminFlags
	cmd := &cobra.Command{
		Use: "cibadmin [SCHEMA]", Short: "query and edit the Pacemaker configuration", Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, operands []string) error { return f.run(cmd.Context(), io, operands) },
	}
	f.declare(cmd.Flags())
	argv.AllowAbbreviations(cmd.Flags(), "score", "update-status", "feature-list", "obj_type")
	f.addOutputFlags(cmd, io, args)
	return cli.Execute(ctx, io, cmd, args)
}

// defaultSchema is the value of --empty when no schema is given.
const defaultSchema = "latest"

func (f *adminFlags) declareCommands(fs *pflag.FlagSet) {
	command := func(name, short, usage string) { cli.AddVerb(fs, &f.verb, nil, name, short, false, usage) }
	dangerous := func(name, short, usage string) {
		addSwitch(fs, name, short, usage, func() { f.verb, f.dangerous = name, true })
	}
	dangerous("upgrade", "u", "Upgrade the configuration to the latest syntax (needs --force)")
	command("query", "Q", "Query the contents of the CIB")
	dangerous("erase", "E", "Erase the contents of the whole CIB (needs --force)")
	command("bump", "B", "Increase the CIB's epoch value by 1")
	command("create", "C", "Create an object in the CIB (fails if it exists)")
	command("modify", "M",
		"Find an object in the CIB and update it (fails if the object does not exist, unless -c is given)")
	command("patch", "P", "Supply an update in the form of a patchset (see crm_diff)")
	command("replace", "R", "Recursively replace an object in the CIB")
	command("delete", "D", "Delete the first object that has the given element name and all the given attributes")
	dangerous("delete-all", "d",
		"With --xpath, remove all matching objects instead of just the first (needs --force)")
	fs.StringVarP(&f.empty, "empty", "a", "", "Output an empty CIB, optionally for this `schema`")
	fs.Lookup("empty").NoOptDefVal = defaultSchema // Like any other switch, -a may stand anywhere in a group.
	command("md5-sum", "5", "Calculate the on-disk digest of the data")
	command("md5-sum-versioned", "6", "Calculate the on-the-wire digest of the data")
}

func (f *adminFlags) declare(fs *pflag.FlagSet) {
	f.declareCommands(fs)
	fs.StringVarP(&f.access, "show-access", "S", "",
		"With --query and --user, show the user's permissions under the ACLs,\nin one of these styles: color, text, namespace, auto")
	argv.OptionalValue(fs.Lookup("show-access"), "auto")
	fs.BoolVarP(&f.force, "force", "f", false, "Allow dangerous commands")
	fs.StringVarP(&f.timeout, "timeout", "t", "", "The `time` to wait before declaring the operation failed, such as 30 or 30s")
	fs.StringVarP(&f.user, "user", "U", "", "Run with the permissions of the named user (only root and hacluster may use this option)")
	fs.BoolVarP(&f.sync, "sync-call", "s", false, "Wait for the call to complete (this is always done)")
	fs.BoolVarP(&f.local, "local", "l", false, "Run the command on the local node (this is always done)")
	fs.BoolVarP(&f.allowCreate, "allow-create", "c", false, "Let --modify create the object if it does not exist")
	fs.BoolVarP(&f.noChildren, "no-children", "n", false, "Leave out the children of queried objects")
	fs.StringVarP(&f.text, "xml-text", "X", "", "Take XML from the supplied string")
	fs.StringVarP(&f.file, "xml-file", "x", "", "Take XML from the named file")
	fs.BoolVarP(&f.pipe, "xml-pipe", "p", false, "Take XML from stdin")
	fs.StringVarP(&f.scope, "scope", "o", "", "Limit the operation to a section: configuration, nodes, resources, constraints,\n"+
		"crm_config, rsc_defaults, op_defaults, acls, fencing-topology, tags, alerts, status")
	fs.StringVarP(&f.xpath, "xpath", "A", "", "A valid XPath to use instead of --scope")
	fs.BoolVarP(&f.nodePath, "node-path", "e", false, "With XPath queries, return the paths of the matches")
	fs.StringVarP(&f.node, "node", "N", "", "Send the command to the named node (all nodes have the same CIB)")
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output")
	fs.BoolVar(&f.score, "score", false, "Treat value++ and value+=n as increments of the current value")
	fs.BoolVarP(&f.feature, "extended-version", "!", false, "")
	fs.BoolVarP(&f.noBroadcast, "no-bcast", "b", false, "")
	fs.BoolVar(&f.updateStatus, "update-status", false, "")
	for _, hidden := range []string{"extended-version", "score", "no-bcast", "update-status"} {
		_ = fs.MarkHidden(hidden)
	}
	argv.Alias(fs, "extended-version", "feature-list", "")
	argv.Alias(fs, "scope", "obj_type", "")
	argv.Alias(fs, "empty", "blank", "")
	argv.Alias(fs, "node", "host", "h")
}

// adminOps maps the commands that need a CIB to their operations.
var adminOps = map[string]cib.Op{
	"query":      cib.OpQuery,
	"create":     cib.OpCreate,
	"modify":     cib.OpModify,
	"replace":    cib.OpReplace,
	"delete-all": cib.OpDeleteAll,
	"delete":     cib.OpDelete,
	"patch":      cib.OpApplyPatch,
	"erase":      cib.OpErase,
	"bump":       cib.OpBump,
	"upgrade":    cib.OpUpgrade,
}

func (f *adminFlags) isDigest() bool { return f.verb == "md5-sum" || f.verb == "md5-sum-versioned" }

// parseTimeout returns the value of --timeout, or 0 if there is no valid one.
func (f *adminFlags) parseTimeout(io *cli.IO) time.Duration {
	timeout, ok := value.Duration(f.timeout)
	if _, err := strconv.Atoi(f.timeout); !ok && err != nil && f.timeout != "" {
		io.Errorf("cibadmin: warning: ignoring --timeout %q, which is not a duration such as 30s\n", f.timeout)
	}
	return timeout
}

// printEmpty prints an empty CIB.
func (f *adminFlags) printEmpty(io *cli.IO) error {
	schema := ""
	if f.empty != defaultSchema {
		schema = f.empty
	}
	_, err := io.Stdout.Write(document.Format(document.Empty(schema)))
	return err
}

const forceRequiredText = "The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, " +
	"the --force flag is required in order to proceed."

func (f *adminFlags) run(ctx context.Context, io *cli.IO, operands []string) error {
	if f.empty == defaultSchema && len(operands) > 0 {
		f.empty, operands = operands[0], operands[1:]
	}
	switch {
	case len(operands) > 0:
		return exit.Errorf(exit.Usage, "cibadmin: %w", cli.StrayWord(operands[0]))
	case f.feature:
		io.Printf("Pacemaker %s (Build: %s): %s\n", cli.PacemakerVersion, output.Build, output.Features)
		return nil
	case f.empty != "":
		return f.printEmpty(io)
	case f.isDigest():
		return f.digest(io)
	case f.updateStatus:
		io.Errorf("cibadmin: warning: --update-status has no effect; the controller handles this change like any other\n")
	}
	return f.runOperation(ctx, io, adminOps[f.verb])
}

// runOperation checks the options of a command that needs a CIB, and sends the request.
func (f *adminFlags) runOperation(ctx context.Context, io *cli.IO, op cib.Op) error {
	switch {
	case op == "":
		return exit.Errorf(exit.Usage, "cibadmin: specify a command, such as --query; see --help")
	case !f.force && (f.noBroadcast || f.dangerous):
		return exit.Errorf(exit.Unsafe, "%s", forceRequiredText)
	case f.noBroadcast && op != cib.OpQuery && cibsource.File(io) == "":
		return exit.Errorf(exit.UnimplementFeature, "cibadmin: --no-bcast cannot limit a change to one node, "+
			"because all nodes have the same CIB; use crm_shadow to try changes on a copy")
	}
	if _, ok := document.SectionPath(f.scope); !ok && op == cib.OpQuery {
		// Reject an unknown section. Otherwise the query would silently return the whole
		// CIB.
		return exit.Errorf(exit.Config, "Call %s failed: unknown section %q", op, f.scope)
	}
	if op != cib.OpQuery {
		f.access = ""
	}
	if err := f.checkShowAccess(io); err != nil {
		return err
	}
	data, err := f.input(io)
	if err != nil {
		return err
	}
	if (op == cib.OpModify || op == cib.OpCreate) && cibsource.File(io) == "" {
		data = withoutClusterState(io, data, f.scope)
	}
	req := cib.Request{
		Op: op, Section: f.scope, XPath: f.xpath, Data: data, CanCreate: f.allowCreate, NoChildren: f.noChildren,
		NodePath: f.nodePath, Score: f.score, Force: f.force, User: f.user, Client: "cibadmin",
	}
	if f.access != "" {
		// Send the query as the caller, not as the user whose permissions are to be shown. The output needs the whole
		// CIB, including the parts that are hidden from that user.
		req.User = ""
	}
	return f.send(ctx, io, req)
}

func (f *adminFlags) input(io *cli.IO) ([]byte, error) {
	var text []byte
	var err error
	source := ""
	switch {
	case f.file != "":
		source = f.file
		text, err = readFile(io, f.file)
	case f.text != "":
		text, source = []byte(f.text), "string"
		if len(f.text) > maxInput {
			err = errTooLarge
		}
	case f.pipe:
		source = "STDIN"
		text, err = readAll(io.Stdin)
	default:
		return nil, nil
	}
	if _, err := parse(text, err, source); err != nil {
		return nil, err
	}
	return text, nil
}

func (f *adminFlags) digest(io *cli.IO) error {
	data, err := f.input(io)
	if err != nil {
		return err
	}
	if data == nil {
		return exit.Errorf(exit.Usage, "Please supply XML to process with -X, -x or -p")
	}
	root, err := document.Parse(data)
	if err != nil {
		return exit.Errorf(exit.DataErr, "%w", err)
	}
	label, sum := "Digest: ", document.MD5
	if f.verb == "md5-sum-versioned" {
		version := document.Get(root, "crm_feature_set")
		label = "Versioned (" + cmp.Or(version, "(null)") + ") digest: "
		if version != "" && rule.CompareVersions(version, "3.0.5") >= 0 {
			sum = patchset.Digest
		}
	}
	if !f.quiet {
		io.Errorf("%s", label)
	}
	io.Printf("%s\n", sum(root))
	return nil
}

func (f *adminFlags) send(ctx context.Context, io *cli.IO, req cib.Request) error {
	ctx, cancel := withTimeout(ctx, f.parseTimeout(io))
	defer cancel()
	store, err := cibsource.Open(io)
	if err != nil {
		return noConnection(err)
	}
	defer closeInBackground(store)
	if f.node != "" {
		if err := checkNodeKnown(ctx, store, f.node); err != nil {
			return err
		}
	}
	if req.Op == cib.OpApplyPatch && req.Data != nil {
		if req.Data, err = toNativePatchset(ctx, store, req.Data); err != nil {
			return f.reportFailure(io, req.Op, err)
		}
		if req.Data == nil {
			return nil
		}
	}
	if req.Data, err = unmaskedData(ctx, store, req); err != nil {
		return err
	}
	warning := ownerDeletionWarning(ctx, store, req)
	res, err := store.Do(ctx, req)
	if err != nil {
		return f.reportFailure(io, req.Op, err)
	}
	io.Errorf("%s", warning)
	if req.Op == cib.OpUpgrade && !res.Applied && cibsource.File(io) == "" { // pcs expects no message for a file
		io.Errorf("Upgrade unnecessary: Schema is already the latest available\n")
	}
	if len(res.Output) > 0 {
		return f.print(io, res.Output)
	}
	return nil
}

func noConnection(err error) error {
	if cibsource.Code(err) == exit.Disconnect {
		return exit.Errorf(exit.Disconnect,
			"Could not connect to the CIB: %s\nInit failed, could not perform requested operations", errorText(err))
	}
	return err
}

// checkNodeKnown returns an error unless the given name is a node in the CIB or the name of this host. It is called if
// the user has addressed a request to a particular node. cibadmin only checks the name and does not forward the
// request: all nodes have the same CIB, so the local node can answer.
func checkNodeKnown(ctx context.Context, store cib.Store, name string) error {
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return noConnection(err)
	}
	if attrs.NodeID(root, name) == "" {
		host, err := os.Hostname()
		if err == nil && strings.EqualFold(host, name) {
			return nil
		}
		return exit.Errorf(exit.Timeout, "cibadmin: node %q is not known to the cluster", name)
	}
	return nil
}

func (f *adminFlags) reportFailure(io *cli.IO, op cib.Op, err error) error {
	code := cibsource.Code(err)
	var ce *cib.Error
	refused := errors.As(err, &ce)
	if code == exit.Disconnect && !refused {
		return noConnection(err)
	}
	if refused && len(ce.Output) > 0 {
		if _, err := io.Stdout.Write(ce.Output); err != nil {
			return err
		}
	}
	if code == exit.InsufficientPriv {
		return exit.Errorf(code, "cibadmin: CIB API call failed: %s", errorText(err))
	}
	return exit.Errorf(code, "Call %s failed: %s", op, errorText(err))
}

func (f *adminFlags) print(io *cli.IO, answer []byte) error {
	if f.access != "" {
		if root, err := document.Parse(answer); err == nil && root.Tag == "cib" {
			return showAccess(io, root, f.user, f.access)
		}
	}
	if !f.nodePath {
		_, err := io.Stdout.Write(answer)
		return err
	}
	root, err := document.Parse(answer)
	if err != nil {
		return exit.Errorf(exit.DataErr, "%w", err)
	}
	for e := range document.All(root, "xpath-query-path") {
		printPath(io, e)
	}
	return nil
}

func printPath(io *cli.IO, e *etree.Element) { io.Printf("%s\n", document.ID(e)) }
