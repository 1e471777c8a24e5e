// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/optionlist"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/internal/value"
)

// attrFlags holds the parsed command line of crm_attribute.
type attrFlags struct {
	verb string // the name of the last command on the command line, such as "query"
	// The field scope holds the value of --type or --lifetime. These options mean the same, and the last one wins.
	scope                                                         string
	name, id, pattern, set, update, fallback, node, as, promotion string
	quiet, utilization, all                                       bool
	list, wait                                                    string
	verbose                                                       int
	hasFallback                                                   bool // --default was given
	args                                                          []string
}

// noInstance is the value of --promotion when no resource is given.
const noInstance = "\x00"

func crmAttribute(ctx context.Context, io *cli.IO, args []string) int {
	f := attrFlags{args: io.CommandLine("crm_attribute", args)}
	cmd := &cobra.Command{Use: "crm_attribute", Short: "query and update Pacemaker cluster options and node attributes"}
	f.declare(cmd.Flags())
	cmd.Flags().BoolVar(&io.Force, "force", io.Force, "Make the change even if a later merge could discard it, as without quorum")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		f.hasFallback = cmd.Flags().Changed("default")
		return f.run(cmd.Context(), io)
	}
	output.Add(cmd, io, args, &f.as)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *attrFlags) declare(fs *pflag.FlagSet) {
	fs.StringVarP(&f.id, "id", "i", "", "(Advanced) Operate on the attribute with this XML ID")
	fs.StringVarP(&f.name, "name", "n", "", "Operate on the attribute or option with this name (optional for queries)")
	fs.StringVarP(&f.pattern, "pattern", "P", "", "Operate on all attributes matching this pattern")
	fs.StringVarP(&f.promotion, "promotion", "p", "", "Operate on the promotion score of this resource (default: $OCF_RESOURCE_INSTANCE)")
	argv.OptionalValue(fs.Lookup("promotion"), noInstance)
	fs.StringVarP(&f.set, "set-name", "s", "", "(Advanced) Operate on the attribute within the set with this XML ID")
	cli.AddVerb(fs, &f.verb, nil, "delete", "D", false, "Delete the attribute/option")
	cli.AddVerb(fs, &f.verb, nil, "query", "G", false, "Query the current value of the attribute/option")
	cli.AddVerb(fs, &f.verb, &f.update, "update", "v", true, "Update the value of the attribute/option")
	fs.StringVarP(&f.fallback, "default", "d", "", "(Advanced) Value to display if none is found")
	fs.StringVarP(&f.scope, "lifetime", "l", "", "Lifetime of the node attribute: reboot, forever")
	fs.StringVarP(&f.node, "node", "N", "", "Operate on an attribute of the named node (instead of a cluster option)")
	fs.StringVarP(&f.scope, "type", "t", "", "CIB section that contains the option: crm_config, rsc_defaults, op_defaults, tickets")
	addSwitch(fs, "utilization", "z", "Operate on a utilization attribute of the node", func() { f.utilization, f.scope = true, "nodes" })
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Print only the value on stdout")
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output")
	cli.AddVerb(fs, &f.verb, &f.list, "list-options", "L", true, "List all options of this `kind`: cluster")
	fs.Bool("score", false, "Accepted for compatibility: values such as value++ are always evaluated")
	fs.StringVarP(&f.wait, "wait", "W", "no", waitUsage)
	fs.BoolVarP(&f.all, "all", "a", false, "With -L, list advanced options too (XML output always includes them)")
	// These are deprecated spellings that scripts still use.
	argv.Alias(fs, "name", "attr-name", "")
	argv.Alias(fs, "update", "attr-value", "")
	argv.Alias(fs, "id", "attr-id", "")
	argv.Alias(fs, "delete", "delete-attr", "")
	argv.Alias(fs, "query", "get-value", "")
	argv.Alias(fs, "node", "node-uname", "U")
	argv.Alias(fs, "quiet", "old-quiet", "Q")
	fs.BoolP("inhibit-policy-engine", "!", false, "")
	_ = fs.MarkHidden("inhibit-policy-engine")
}

// A queryResult is one attribute that a crm_attribute query found.
type queryResult struct {
	scope, id, name, value string
}

func (f *attrFlags) run(ctx context.Context, io *cli.IO) error {
	as := output.Format(f.as)
	if f.verb == "list-options" {
		return f.listOptions(io, as)
	}
	var found []queryResult
	err := f.execute(ctx, io, &found)
	if as == output.XML {
		res := output.Result{Request: f.args, Code: exit.Of(err)}
		for _, a := range found {
			e := document.New("attribute", "name", a.name, "value", a.value, "scope", a.scope)
			if f.id != "" {
				document.Set(e, "id", a.id)
			}
			res.Body = append(res.Body, e)
		}
		if err != nil {
			res.Errors = []string{err.Error()}
		}
		if werr := res.Write(io.Stdout); werr != nil {
			return werr
		}
		return withoutMessage(err)
	}
	for _, a := range found {
		switch {
		case f.quiet:
			io.Printf("%s\n", a.value)
		case f.id != "":
			io.Printf("scope=%s id=%s name=%s value=%s\n", a.scope, a.id, a.name, a.value)
		default:
			io.Printf("scope=%s  name=%s value=%s\n", a.scope, a.name, a.value)
		}
	}
	return err
}

func (f *attrFlags) listOptions(io *cli.IO, as output.Format) error {
	res := output.Result{Request: f.args}
	var err error
	switch {
	case f.list != optionlist.Cluster.Name:
		err = exit.Errorf(exit.Usage, "crm_attribute: Invalid --list-options value '%s'. Allowed values: %s", f.list, optionlist.Cluster.Name)
		res.Code, res.Errors = exit.Usage, []string{err.Error()}
	case as != output.XML:
		io.Printf("%s", optionlist.Cluster.Text(f.all))
	default:
		res.Body = []*etree.Element{optionlist.Cluster.Element()}
	}
	if as != output.XML {
		return err
	}
	return errors.Join(res.Write(io.Stdout), withoutMessage(err))
}

func (f *attrFlags) isUpdate() bool   { return f.verb == "update" && !f.keepsValue() }
func (f *attrFlags) keepsValue() bool { return f.verb == "update" && f.update == sensitive.Mask }
func (f *attrFlags) isDelete() bool   { return f.verb == "delete" }

func (f *attrFlags) execute(ctx context.Context, io *cli.IO, found *[]queryResult) error {
	if err := f.resolve(io); err != nil {
		return err
	}
	store, err := cibsource.Open(io)
	if err != nil {
		return operationError("crm_attribute", err)
	}
	defer closeInBackground(store)
	if done, err := f.updateIfCurrent(ctx, io, store); done {
		return err
	}
	// Bring the local copy of the CIB up to date, because the change is computed from that copy. To update an
	// attribute, the tool needs the current ID of the nvpair. To delete by --pattern, it needs the current attribute
	// names. To delete a cluster option, it also needs the current names, because the option may be stored under a
	// synonym.
	if f.scope != "status" && (f.isUpdate() || f.isDelete() && (f.pattern != "" || f.scope == "crm_config")) {
		if err := cibio.Sync(ctx, store, "crm_attribute"); err != nil {
			return operationError("crm_attribute", err)
		}
	}
	root, place, err := f.fetchCIB(ctx, io, store)
	if err != nil {
		return err
	}
	switch {
	case f.keepsValue():
		return f.keepValue(ctx, store, root, place)
	case f.isDelete():
		return f.delete(ctx, io, store, root, place)
	case f.isUpdate():
		if err := f.change(ctx, io, store, root, place); err != nil {
			return err
		}
		f.warn(io, place.Name)
		return nil
	}
	return f.read(root, place, found)
}

// resolve validates the combination of options and fills in the implied ones.
func (f *attrFlags) resolve(io *cli.IO) error {
	if f.promotion != "" {
		rsc := f.promotion
		if rsc == noInstance {
			rsc = io.Env("OCF_RESOURCE_INSTANCE")
		}
		if rsc == "" {
			return exit.Errorf(exit.Usage,
				"crm_attribute: -p/--promotion must be called from an OCF resource agent or with a resource ID specified")
		}
		unique := io.Env("OCF_RESKEY_CRM_meta_globally_unique")
		isAnonymous := unique != "" && !value.True(unique)
		if i := strings.LastIndexByte(rsc, ':'); isAnonymous && i > 0 && strings.Trim(rsc[i+1:], "0123456789") == "" {
			rsc = rsc[:i] // The instances of an anonymous clone share one name.
		}
		f.name = "master-" + rsc
		f.scope = cmp.Or(f.scope, "reboot")
	}
	if _, err := parseWait("crm_attribute", f.wait); err != nil {
		return err
	}
	if err := f.resolveScope(); err != nil {
		return err
	}
	if f.name == "" && f.id == "" && f.pattern == "" {
		switch {
		case f.isDelete():
			return exit.Errorf(exit.Usage, "crm_attribute: Error: must specify attribute name or pattern to delete")
		case f.verb == "update":
			return exit.Errorf(exit.Usage, "crm_attribute: Error: must specify attribute name or pattern to update")
		}
	}
	return nil
}

// resolveScope converts the value of --type or --lifetime to the name of a CIB section.
func (f *attrFlags) resolveScope() error {
	switch scope := strings.ToLower(f.scope); scope {
	case "":
		f.scope = "crm_config"
		if f.node != "" {
			f.scope = "nodes"
		}
	case "reboot":
		f.scope = "status"
	case "forever", "node":
		f.scope = "nodes"
	case "crm_config", "rsc_defaults", "op_defaults", "tickets", "nodes", "status":
		f.scope = scope
	default:
		return exit.Errorf(exit.Protocol, "crm_attribute: Error performing operation: No message of desired type\n"+
			"  %q is not a lifetime (reboot, forever) or a type (crm_config, rsc_defaults, op_defaults, tickets, nodes, status)", f.scope)
	}
	return nil
}

func (f *attrFlags) place(ctx context.Context, io *cli.IO, root *etree.Element) (attrs.Place, error) {
	p := attrs.Place{Scope: attrs.Scope(f.scope), Set: f.set, ID: f.id, Name: f.name}
	if f.scope != "nodes" && f.scope != "status" {
		return p, nil
	}
	switch {
	case f.utilization && f.scope == "status":
		p.SetType = "utilization"
	case f.utilization:
		p.Scope = attrs.ScopeUtilization
	}
	p.NodeName = attributeNode(io, f.node)
	if p.NodeName == "" {
		p.NodeName = localNode(ctx, io)
	}
	if p.NodeID = attrs.NodeID(root, p.NodeName); p.NodeID == "" {
		return p, exit.Errorf(exit.NoSuch, "crm_attribute: Could not map name=%s to a UUID", p.NodeName)
	}
	return p, nil
}

// attribute returns the attributes that --name or --pattern selects in the given part of the CIB.
func (f *attrFlags) attribute(place attrs.Place) (node.Attribute, error) {
	if f.pattern == "" {
		return node.Attribute{Place: place}, nil
	}
	re, err := regexp.Compile(f.pattern)
	if err != nil {
		return node.Attribute{}, exit.Errorf(exit.Usage, "crm_attribute: pattern: %w", err)
	}
	return node.Attribute{Place: place, Pattern: re}, nil
}

// sectionOf returns the CIB section, such as "nodes", in which an attribute is stored.
func sectionOf(place attrs.Place) string {
	if place.Scope == attrs.ScopeUtilization {
		return "nodes"
	}
	return string(place.Scope)
}

func (f *attrFlags) read(root *etree.Element, place attrs.Place, found *[]queryResult) error {
	a, err := f.attribute(place)
	if err != nil {
		return err
	}
	for _, nv := range a.Find(root) {
		*found = append(*found, queryResult{sectionOf(place), document.ID(nv), document.Get(nv, "name"), document.Get(nv, "value")})
	}
	switch {
	case len(*found) > 0:
		return nil
	case f.hasFallback:
		*found = append(*found, queryResult{sectionOf(place), f.id, f.name, f.fallback})
		return nil
	}
	return exit.Errorf(exit.NoSuch, "crm_attribute: Error performing operation: No such device or address")
}

// isTransient reports whether the attribute must be changed through the attribute manager.
func (f *attrFlags) isTransient(place attrs.Place) bool {
	return place.Scope == attrs.ScopeStatus && f.id == ""
}

func (f *attrFlags) attrUpdate(io *cli.IO, place attrs.Place) cib.AttrUpdate {
	up := cib.AttrUpdate{
		Node: place.NodeName, Name: place.Name, Set: place.Set, Delete: f.isDelete(),
		Utilization: f.utilization, Everywhere: f.wait == "cluster", NoWait: skipsWait(io, f.wait),
	}
	if f.isUpdate() {
		up.Value = f.update
	}
	if f.pattern != "" {
		up.Name, up.Pattern = f.pattern, true
	}
	return up
}

func (f *attrFlags) change(ctx context.Context, io *cli.IO, store cib.Store, root *etree.Element, place attrs.Place) error {
	if f.isTransient(place) {
		return f.updateError(io, place, store.SetAttr(ctx, f.attrUpdate(io, place)))
	}
	a, err := f.attribute(place)
	if err != nil {
		return err
	}
	writes, err := a.Update(root, f.update)
	if err != nil {
		return f.refusalError(err)
	}
	if len(writes) == 0 {
		return f.confirm(ctx, store)
	}
	for _, w := range writes {
		if err := f.reportUpdate(io, root, w.Place, send(ctx, store, w)); err != nil {
			return err
		}
	}
	return nil
}

func send(ctx context.Context, store cib.Store, w node.Write) error {
	w.Request.Client = "crm_attribute"
	_, err := store.Do(ctx, w.Request)
	return err
}

// keepValue handles an update to the mask that is shown in place of a secret. It fails if there is no value to keep.
func (f *attrFlags) keepValue(ctx context.Context, store cib.Store, root *etree.Element, place attrs.Place) error {
	a, err := f.attribute(place)
	if err != nil {
		return err
	}
	if len(a.Find(root)) == 0 {
		return exit.Errorf(exit.Usage, `crm_attribute: %s=%s means "keep the current value", but there is none; enter the real value`,
			cmp.Or(f.name, f.pattern, f.id), f.update)
	}
	return f.confirm(ctx, store)
}

// updateIfCurrent tries to update an existing permanent attribute without calling
// [cibio.Sync] first. Skipping Sync saves one round trip through the cluster. The change
// is computed from the local copy of the CIB, and the cluster refuses the change if that copy
// was outdated.
//
// If the result "done" is false, the method has neither changed the CIB nor printed anything. The caller must then call
// Sync and read the CIB again.
func (f *attrFlags) updateIfCurrent(ctx context.Context, io *cli.IO, store cib.Store) (done bool, err error) {
	if !f.isUpdate() || f.pattern != "" || f.scope == "status" || f.scope == "tickets" {
		return false, nil
	}
	root, place, ok := f.fetchPartialCIB(ctx, io, store)
	if !ok {
		return false, nil
	}
	writes, refusal := node.Attribute{Place: place}.Update(root, f.update)
	if refusal != nil {
		return false, nil //nolint:nilerr // the refusal may be due to an outdated copy of the CIB
	}
	w := writes[0]
	w.Request.Op, w.Request.Base = cib.OpModifyIfCurrent, new(operation.VersionOf(root))
	if err = send(ctx, store, w); cib.OutcomeOf(err) == cib.OutcomeRefused {
		return false, nil
	}
	if err = f.reportUpdate(io, root, place, err); err == nil {
		f.warn(io, place.Name)
	}
	return true, err
}

// reportUpdate handles the result of a write that updates an attribute. If the write failed,
// reportUpdate returns the error in the tool's usual wording. If the write succeeded, it warns about any other
// setting that overrides the new value.
func (f *attrFlags) reportUpdate(io *cli.IO, root *etree.Element, place attrs.Place, err error) error {
	if err != nil {
		return f.updateError(io, place, err)
	}
	if text := place.Overridden(root, f.update); text != "" {
		io.Errorf("crm_attribute: warning: %s\n", text)
	}
	return nil
}

// confirm sends an empty write to the CIB. It is called if --pattern matches no attribute, in which case the
// command has no change to write. [cibio.Confirm] explains why a write is needed anyway. For transient
// attributes, confirm does nothing.
func (f *attrFlags) confirm(ctx context.Context, store cib.Store) error {
	if f.scope == "status" {
		return nil
	}
	return operationError("crm_attribute", cibio.Confirm(ctx, store, "crm_attribute"))
}

// updateError converts the error from an update into the tool's usual message.
func (f *attrFlags) updateError(io *cli.IO, place attrs.Place, err error) error {
	if errors.Is(err, cib.ErrDenied) {
		set := cmp.Or(place.Set, "<null>")
		io.Errorf("Error setting %s=%s (section=%s, set=%s): %s\n", place.Name, f.update, place.Scope, set, errorText(err))
	}
	return operationError("crm_attribute", err)
}

// refusalError converts the refusal of an update or a deletion into the tool's message and exit code.
func (f *attrFlags) refusalError(err error) error {
	if errors.Is(err, node.ErrNoName) {
		return exit.Errorf(exit.Usage, "crm_attribute: Error: no attribute has the ID %s; specify a name to create one", f.id)
	}
	ambiguous, ok := errors.AsType[*node.AmbiguousError](err)
	if !ok {
		return err
	}
	var b strings.Builder
	for _, nv := range ambiguous.Matches {
		b.WriteString("\n  Value: " + sensitive.Shown(document.Get(nv, "name"), document.Get(nv, "value")) + " \t(id=" + document.ID(nv) + ")")
	}
	return exit.Errorf(exit.Multiple, "crm_attribute: Please choose from one of the matches below and supply the 'id' with --attr-id\n"+
		"Multiple attributes match name=%s%s", f.name, b.String())
}

// warn prints a warning if an option that was just set will not have the expected effect.
// It does not check increment expressions such as "value++", which always yield a number.
func (f *attrFlags) warn(io *cli.IO, name string) {
	kinds := map[string][]options.Kind{
		"crm_config": {options.OfCluster}, "rsc_defaults": optionlist.OfResource, "op_defaults": {options.OfOperation},
	}[f.scope]
	if kinds == nil || name == "" || strings.HasSuffix(f.update, "++") || strings.Contains(f.update, "+=") {
		return
	}
	if text := optionlist.Doubt(name, f.update, kinds...); text != "" {
		io.Errorf("crm_attribute: warning: %s\n", text)
	}
}

func (f *attrFlags) delete(ctx context.Context, io *cli.IO, store cib.Store, root *etree.Element, place attrs.Place) error {
	a, err := f.attribute(place)
	if err != nil {
		return err
	}
	if f.isTransient(place) {
		if err := store.SetAttr(ctx, f.attrUpdate(io, place)); err != nil {
			return operationError("crm_attribute", err)
		}
		if cibsource.File(io) != "" { // print the deletions only for a CIB file; a live cluster deletes asynchronously
			f.printDeleted(io, a.Find(root))
		}
		return nil
	}
	writes, err := a.Delete(root)
	if err != nil {
		return f.refusalError(err)
	}
	if len(writes) == 0 {
		return f.confirm(ctx, store)
	}
	for _, w := range writes {
		if err := send(ctx, store, w); err != nil {
			return operationError("crm_attribute", err)
		}
		f.printDeleted(io, w.Deleted)
	}
	return nil
}

// printDeleted prints a line for each name-value pair that was deleted.
func (f *attrFlags) printDeleted(io *cli.IO, pairs []*etree.Element) {
	what := "attribute"
	if f.scope == "crm_config" {
		what = "option"
	}
	for _, nv := range pairs {
		if f.as == string(output.Text) {
			io.Printf("Deleted %s %s: id=%s name=%s\n", f.scope, what, document.ID(nv), document.Get(nv, "name"))
		}
	}
}
