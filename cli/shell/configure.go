// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// A session holds the copy of the configuration that the configure level edits.
type session struct {
	conf *config.Config
	// noAutoCommit disables the automatic commit of pending changes at the end of a script. It is true if the user has
	// run a special form of commit, such as "commit --dry-run" or "commit --confirm", and that command has left changes
	// uncommitted.
	noAutoCommit bool
	// awaitsConfirmation is true if an earlier "commit --confirm" is still waiting for confirmation, and the
	// session's configuration includes that commit's changes. The cluster might roll those changes back at any
	// time.
	awaitsConfirmation bool
	// upToDate is true if this node's CIB was synchronized with the other nodes just before the session copied it.
	// In that case, the session's copy contains every write that the cluster had acknowledged until then.
	upToDate bool
	// The edited flag is true if an editing command has succeeded since the last commit. It is true
	// even if the command did not change anything.
	edited bool
}

// configureLevel returns the configure level. It has one command for each kind of object, plus the
// commands that apply to all objects.
func configureLevel() *level {
	l := &level{
		name:  "configure",
		short: "show and edit the cluster configuration",
		enter: (*shell).beginConfigure,
		leave: (*shell).endConfigure,
	}
	for _, k := range grammar.Kinds() {
		c := command{name: k.Name, aliases: k.Aliases, usage: k.Usage, short: k.Short, edits: true, ownParser: true, run: defineHandler(k.Name)}
		switch k.Name {
		case "node":
			c.run = guardLevelCommand(nodeLevel, "node %s:member", c.run)
		case "primitive":
			alias := c
			alias.name, alias.short = "resource", "the same as primitive"
			alias.run = guardLevelCommand(resourceLevel, "primitive %s", c.run)
			alias.aliases, c.aliases = nil, nil
			l.commands = append(l.commands, alias)
		}
		l.commands = append(l.commands, c)
	}
	l.commands = slices.Concat(l.commands, editCommands(), reviewCommands())
	for _, c := range topLevel().commands {
		if c.name == "template" || c.name == "history" || c.name == "status" {
			l.commands = append(l.commands, c)
		}
	}
	return l
}

// editCommands returns the commands that show and change the objects of the configuration.
func editCommands() []command {
	return []command{
		{
			name:      "monitor",
			usage:     grammar.MonitorUsage,
			short:     "add a monitor to a primitive",
			ownParser: true,
			edits:     true,
			run: changeHandler(func(c *config.Config, args []string) error {
				return c.AddMonitor(append([]string{"monitor"}, args...))
			}),
		},
		{name: "xml", usage: grammar.XMLUsage, short: "define any object in XML", edits: true, ownParser: true, run: defineHandler("xml")},
		{
			name:  "show",
			usage: "[xml|--json] [changed|OBJECT|GLOB|type:KIND|tag:TAG|related:OBJECT|obscure:NAME]…",
			short: "show objects",
			run:   show,
		},
		{name: "edit", usage: "[xml] [OBJECT…]", short: "change objects in an editor", edits: true, run: edit},
		{
			name:  "filter",
			usage: "PROGRAM [xml] [OBJECT…]",
			short: "edit objects by piping them through a program",
			edits: true,
			run:   filter,
		},
		{name: "load", usage: loadUsage, short: "load objects from a file", ownParser: true, run: load},
		{name: "save", usage: "[xml] [OBJECT…] FILE", short: "write objects to a file", run: save},
		{name: "delete", aliases: []string{"rm"}, usage: "[--force] OBJECT…", short: "delete objects", edits: true, run: remove},
		{name: "rename", usage: "OBJECT NEW-ID", short: "change the ID of an object", edits: true, run: rename},
		{
			name:  "modgroup",
			usage: modgroupUsage,
			short: "change the members of a group",
			edits: true,
			run:   modgroup,
		},
		{name: "set", usage: "ID.[OPERATION.[INTERVAL.]]NAME VALUE", short: "change one value", edits: true, run: set},
		{name: "erase", usage: "[nodes]", short: "delete everything except the nodes; " +
			"with 'nodes', delete only the nodes", edits: true, run: erase},
		{
			name:  "default-timeouts",
			usage: "PRIMITIVE…",
			short: "set operation timeouts to the values that the agent advises",
			edits: true,
			run:   defaultTimeouts,
		},
		{name: "get-property", usage: "[-t] PROPERTY…", short: "show the value of a cluster property", run: getProperty},
		{name: "schema", usage: "[NAME]", short: "show or choose the schema", run: schemaCommand},
		{name: "upgrade", usage: "[force]", short: "upgrade the configuration to the newest schema", run: upgrade},
	}
}

// reviewCommands returns the commands that check, commit and undo changes, and the sublevels.
func reviewCommands() []command {
	return []command{
		{name: "verify", short: "check the configuration, including uncommitted changes", run: verify},
		{name: "_test", short: "check the configuration against the schema only", run: checkStructure},
		{name: "_regtest", usage: "{on|off}", short: "switch the option debug, as -R does", run: switchDebug},
		{name: "refresh", short: "drop all uncommitted changes and reload the configuration", run: refresh},
		{
			name:    "ptest",
			aliases: []string{"simulate"},
			usage:   simulateUsage,
			short:   "show what the cluster would do after a commit",
			run:     simulateHandler(true),
		},
		{
			name:  "validate-all",
			usage: "RESOURCE…",
			short: "ask the agents to validate the parameters of resources",
			run:   validateAll,
		},
		{
			name:  "rsctest",
			usage: "RESOURCE… [NODE…]",
			short: "start, monitor and stop resources on each node, bypassing the cluster",
			run:   rsctest,
		},
		{
			name:  "graph",
			usage: "[dot [FILE [FORMAT]]]",
			short: "draw the configuration with Graphviz",
			run:   drawGraph,
		},
		{name: "diff", short: "show the uncommitted changes", run: showDiff},
		{name: "commit", usage: commitUsage, short: "send the changes to the cluster", ownParser: true, run: commit},
		{name: "confirm", short: "confirm a commit that was made with --confirm", run: confirmCommit},
		{
			name:  "undo",
			usage: "[VERSION]",
			short: "undo the last commit, or the change that produced VERSION",
			run:   undo,
		},
		{
			name:      "log",
			usage:     "[VERSION]",
			short:     "show the history of configuration changes, newest first",
			ownParser: true,
			run:       toolHandler("cib", "log"),
		},
		{name: "assist", short: "shortcuts for common configuration tasks", level: assistLevel},
		{name: "cib", short: "shadow copies of the configuration", level: cibLevel},
		{name: "cibstatus", short: "simulate failures", level: cibstatusLevel},
		{name: "ra", short: "resource agents", level: raLevel},
	}
}

// beginConfigure reads the configuration and starts a configure session. While a "commit --confirm" is waiting for
// confirmation, the CIB contains a rollback record, which describes how to revert that commit. The session's copy
// of the CIB omits the rollback record, so that the user cannot show, save or delete the record.
func (sh *shell) beginConfigure(ctx context.Context) error {
	root, upToDate, err := sh.loadSessionBase(ctx)
	if err != nil {
		return fmt.Errorf("configure: %w", err)
	}
	ctx = context.WithoutCancel(ctx) // the session outlives the command that starts it
	sh.session = &session{upToDate: upToDate, conf: config.New(trial.Without(root), func(typ string) string {
		return sh.cachedAgents().provider(ctx, typ)
	})}
	_, sh.session.awaitsConfirmation = trial.Pending(root)
	return nil
}

// sessionSyncTimeout limits how long the start of a session waits for the other nodes.
const sessionSyncTimeout = 2 * time.Second

// loadSessionBase reads the CIB for a new configure session, and reports whether the result is known to be up to
// date. It first waits briefly for this node's CIB to synchronize with the other nodes. If the synchronization
// fails, it returns this node's possibly outdated CIB, which is good enough for viewing.
//
// loadSessionBase does not wait for the other nodes if crm is running a single command from its command line. If that
// command edits the configuration, editSession waits for them before the edit.
func (sh *shell) loadSessionBase(ctx context.Context) (root *etree.Element, upToDate bool, err error) {
	if !sh.oneShot {
		brief, cancel := context.WithTimeout(ctx, sessionSyncTimeout)
		defer cancel()
		if root, err = sh.loadLatestCIB(brief); err == nil {
			return root, true, nil
		}
	}
	root, err = sh.loadCIB(ctx)
	return root, false, err
}

// editSession runs a command that edits the session's configuration. If the argument confirm is true, the next commit
// writes to the cluster even if the edit has changed nothing.
//
// Before the edit, editSession updates the session's copy of the CIB if that copy might be outdated. An outdated copy
// could already contain the value that the user sets, although the cluster has another value. The edit would then
// appear to change nothing, and would never be committed.
func (sh *shell) editSession(ctx context.Context, confirm bool, edit func() error) error {
	s := sh.session // remember this session, because a command that commits replaces sh.session
	if !s.upToDate {
		now, err := sh.loadLatestCIB(ctx)
		if err != nil {
			return err
		}
		sh.rebaseSessionOn(now)
		s.upToDate = true
	} else if err := sh.catchUp(ctx); err != nil {
		return err
	}
	err := edit()
	if sh.session == s {
		sh.printNotes()
	}
	s.edited = s.edited || confirm && err == nil
	return err
}

// catchUp merges other clients' configuration changes into the session's copy of the CIB. It first reads only the
// CIB's version, and reads the whole CIB only if admin_epoch or epoch has changed.
func (sh *shell) catchUp(ctx context.Context) error {
	var head cib.Result
	err := sh.withCIB(func(store cib.Store) (err error) {
		head, err = store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: true})
		return err
	})
	admin, epoch, _ := document.Versions(sh.session.conf.Base())
	if err != nil || head.Version.AdminEpoch == admin && head.Version.Epoch == epoch {
		return err
	}
	now, err := sh.loadLatestCIB(ctx)
	if err == nil {
		sh.session.conf = sh.session.conf.CatchUp(trial.Without(now))
	}
	return err
}

// hasPendingChanges reports whether there are uncommitted changes.
func (sh *shell) hasPendingChanges() bool { return sh.session != nil && sh.session.conf.Changed() }

// rebaseSession rebases the session onto the current CIB, keeping its pending changes.
func (sh *shell) rebaseSession(ctx context.Context) error {
	if sh.session == nil {
		return nil
	}
	now, err := sh.loadCIB(ctx)
	if err != nil {
		return err
	}
	sh.rebaseSessionOn(now)
	return nil
}

func (sh *shell) rebaseSessionOn(now *etree.Element) {
	sh.session.conf = tryRebase(sh.session.conf, now)
	_, sh.session.awaitsConfirmation = trial.Pending(now)
}

// tryRebase rebases the uncommitted changes in conf onto a newer CIB and returns the result. If the changes
// conflict with the newer CIB, tryRebase returns conf unchanged, so that a later commit reports the conflicts.
func tryRebase(conf *config.Config, now *etree.Element) *config.Config {
	next, _ := conf.Rebase(trial.Without(now))
	return next
}

// endConfigure commits the pending changes when the user leaves the configure level. An interactive
// user is first asked whether to commit them, discard them or stay in the level.
func (sh *shell) endConfigure(ctx context.Context) error {
	if settled, err := sh.confirmEdits(ctx); settled || err != nil {
		return err
	}
	if sh.session.noAutoCommit && !sh.interactive || sh.interactive && sh.deny {
		sh.info("the pending changes were dropped")
		return nil
	}
	if sh.interactive && !sh.force && !sh.oneShot {
		switch strings.ToLower(sh.ask("There are changes pending. Commit them, discard them, or stay here (c/d/s)? ")) {
		case "c", "commit", "y", "yes":
		case "d", "discard", "n", "no":
			return nil
		default:
			return errStay
		}
	}
	return sh.commitAs(ctx, commitMode{})
}

// defineHandler returns the handler that defines an object of the given kind.
func defineHandler(kind string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		list := append([]string{kind}, args...)
		define := (*config.Config).Define
		if (kind == "node" || kind == "property" || kind == "xml") && !sh.interactive && !sh.oneShot {
			// A script may be the output of "save", with the promotion scores of that time.
			define = func(c *config.Config, list []string) error { return c.Load(func() error { return c.Define(list) }) }
		}
		if err := changeHandler(define)(ctx, sh, list); err != nil {
			return err
		}
		if kind == "ms" {
			sh.info("ms is an older syntax; the current syntax is: clone ID RESOURCE meta promotable=true")
		}
		sh.checkNewObject(ctx, list)
		return nil
	}
}

// changeHandler returns a handler that applies a change to the session's configuration.
func changeHandler(change func(*config.Config, []string) error) handler {
	return func(_ context.Context, sh *shell, args []string) error {
		err := change(sh.session.conf, args)
		sh.printNotes()
		return err
	}
}

// printNotes prints the side effects of the last change, such as constraints that
// were deleted with a resource.
func (sh *shell) printNotes() {
	for _, n := range sh.session.conf.Notes() {
		sh.info("%s", n)
	}
}

func remove(ctx context.Context, sh *shell, args []string) error {
	args, force := takeWord(args, "--force", "-f")
	force = force || sh.force
	if len(args) == 0 || slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "-") }) {
		return errors.New("delete: expected the ids of objects: delete [--force] ID…")
	}
	// Stop all the resources before deleting any object. To stop a resource, the shell might have to change the
	// resource's clone or group in the CIB. That change would conflict with an earlier deletion of the clone or group
	// in this session.
	var wrong []error
	var stopped []string
	active := sh.currentlyActive(ctx, args)
	existed := map[string]bool{} // such an object may vanish with another one, as a group does with its last member
	for _, id := range sh.session.conf.ConstraintsFirst(args) {
		_, existed[id] = sh.session.conf.Find(id)
		if err := sh.ensureStopped(ctx, id, slices.Contains(active, id), force); err != nil {
			wrong = append(wrong, err)
		} else {
			stopped = append(stopped, id)
		}
	}
	for _, id := range stopped {
		if _, ok := sh.session.conf.Find(id); ok || !sh.force && !existed[id] {
			wrong = append(wrong, sh.session.conf.Delete(id))
			sh.printNotes()
		}
	}
	return errors.Join(wrong...)
}

// ensureStopped checks whether deleting an object would delete a running resource. If so, it stops the resource
// when force is true, and returns an error when force is false.
func (sh *shell) ensureStopped(ctx context.Context, id string, active, force bool) error {
	conf := sh.session.conf
	if users := conf.TemplateUsers(id); len(users) > 0 { // deleting a template also deletes the primitives that use it
		for _, user := range sh.currentlyActive(ctx, users) {
			if err := sh.ensureStopped(ctx, user, true, force); err != nil {
				return err
			}
		}
	}
	// Deleting an object stops a service only if the object is a primitive or a bundle. Deleting a group or clone
	// does not, because the members stay in the configuration.
	switch o, ok := conf.Find(id); {
	case !ok || !active || o.Kind.Name != "primitive" && o.Kind.Name != "bundle":
		return nil
	case !force:
		return fmt.Errorf("resource %s is running, can't delete it; stop it first, or use delete --force", id)
	}
	return sh.stopBeforeDelete(ctx, id)
}

// currentlyActive filters a list of resource IDs, keeping the active resources. It uses the current
// cluster status if the CIB can be read, and the session's copy otherwise.
func (sh *shell) currentlyActive(ctx context.Context, ids []string) []string {
	conf := sh.session.conf
	ran := filterActive(conf.Seen(), conf, ids)
	now, err := sh.loadCIB(ctx)
	if err != nil {
		return ran
	}
	runs := filterActive(now, conf, ids)
	// Another client might have stopped a resource during this session, by setting its target-role to Stopped. If so,
	// rebase the session onto the current CIB. Otherwise the commit would report that the deletion of the resource
	// conflicts with the new target-role.
	if len(runs) < len(ran) {
		sh.session.conf = tryRebase(conf, now)
	}
	return runs
}

func rename(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 2 {
		return errors.New("configure.rename: expected 2 arguments: rename ID NEW-ID")
	}
	if len(sh.currentlyActive(ctx, args[:1])) > 0 {
		return fmt.Errorf("cannot rename %s while it is running", args[0])
	}
	return sh.session.conf.Rename(args[0], args[1])
}

const modgroupUsage = "GROUP {add RESOURCE [{after|before} RESOURCE]|remove RESOURCE}"

func modgroup(_ context.Context, sh *shell, args []string) error {
	if len(args) != 3 && (len(args) != 5 || args[1] != "add") {
		return errors.New("configure.modgroup: expected modgroup " + modgroupUsage)
	}
	side, near := "", ""
	if len(args) > 3 {
		side, near = args[3], args[4]
	}
	if err := sh.session.conf.ModifyGroup(args[0], args[1], args[2], side, near); err != nil {
		return fmt.Errorf("configure.modgroup: %w", err)
	}
	return nil
}

func set(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 2 {
		return errors.New("configure.set: expected 2 arguments: set ID.[OPERATION.[INTERVAL.]]NAME VALUE")
	}
	if done, err := sh.setStashedSecret(ctx, args[0], args[1]); done || err != nil {
		return err
	}
	if err := sh.session.conf.Set(args[0], args[1]); err != nil {
		return fmt.Errorf("configure.set: %w", err)
	}
	return nil
}

func erase(_ context.Context, sh *shell, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != "nodes" {
		return fmt.Errorf("configure.erase: expected 'nodes' or nothing (found '%s')", strings.Join(args, " "))
	}
	conf := sh.session.conf
	if len(args) == 1 {
		conf.Erase(true)
		return nil
	}
	return conf.Load(func() error { conf.Erase(false); return nil })
}

func refresh(ctx context.Context, sh *shell, _ []string) error {
	if sh.interactive && sh.session.conf.Changed() && !sh.confirm("All changes will be dropped. Do you want to proceed") {
		return nil
	}
	sh.simulated = nil
	return sh.beginConfigure(ctx)
}

// send executes a request on the CIB.
func (sh *shell) send(ctx context.Context, req cib.Request) error {
	req.Client = "crm"
	return sh.withCIB(func(store cib.Store) error {
		_, err := store.Do(ctx, req)
		return err
	})
}

// withCIB opens the CIB that the shell is working on, and passes the store to f. If f fails, withCIB converts the
// error to Pacemaker's message and exit code.
func (sh *shell) withCIB(f func(cib.Store) error) error {
	store, err := cibsource.Open(ioForTool(sh.io, "crm"))
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	if err = f(store); err != nil {
		return exit.Errorf(cibsource.Code(err), "%s", cibsource.Words(err))
	}
	return nil
}
