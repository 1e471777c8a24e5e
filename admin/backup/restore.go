// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging/conf"
)

// Options controls a restore.
type Options struct {
	Force bool     // accept a backup that comes from another cluster or lacks some nodes
	Modes bool     // also restore the standby and maintenance settings, moves and bans
	Only  []string // the parts to restore: ring, settings, secrets or cib; empty selects all
}

// OnlyCIB reports whether the options select no files.
func (o Options) OnlyCIB() bool { return slices.Equal(o.Only, []string{string(partCIB)}) }

// A Restore is the plan for restoring a backup on a node.
type Restore struct {
	node    Node
	options Options

	backup *archive
	ring   []conf.NodeConf // the nodes in this node's corosync.conf before the restore

	// The remaining fields hold the plan.
	files      []fileChange
	current    *etree.Element // the live CIB that the plan is based on; nil if the plan does not involve one
	changesCIB bool           // the live configuration differs from the saved one
	cibLines   []string       // describes that difference and its effects
	isForeign  bool           // the backup comes from another cluster
	notes      []string
	refusals   []string // the reasons why the plan must not be applied
}

// Prepare validates the backup in the file source, and compares it with the node. It changes nothing.
func Prepare(ctx context.Context, node Node, source string, o Options) (*Restore, error) {
	for _, name := range o.Only {
		if !slices.Contains(allParts, part(name)) {
			return nil, fail(BadOption, "unknown part %q; the parts are ring, settings, secrets and cib", name)
		}
	}
	r := &Restore{node: node, options: o}
	if err := r.read(source); err != nil {
		return nil, err
	}
	if err := r.plan(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

// Refusal returns the error that says why the plan must not be applied, or nil.
func (r *Restore) Refusal() error {
	if len(r.refusals) == 0 {
		return nil
	}
	return fail(Refused, "%s.\nNothing was changed.", strings.Join(r.refusals, ".\nAlso, "))
}

// IsEmpty reports whether the node already matches the backup.
func (r *Restore) IsEmpty() bool { return len(r.files) == 0 && !r.changesCIB }

// Replaces reports whether the plan replaces a file or the configuration. Such a plan needs the user's approval.
func (r *Restore) Replaces() bool {
	return r.changesCIB || slices.ContainsFunc(r.files, func(c fileChange) bool { return c.action == replace })
}

func (r *Restore) read(source string) error {
	f, err := os.Open(source)
	if err != nil {
		return fail(NoInput, "%w", err)
	}
	defer f.Close()
	if r.backup, err = decode(f); err != nil {
		return fail(BadArchive, "cannot use %s: %s", source, quote.Line(err.Error()))
	}
	return nil
}

func (r *Restore) selects(p part) bool {
	return len(r.options.Only) == 0 || slices.Contains(r.options.Only, string(p))
}

func (r *Restore) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

func (r *Restore) refuse(reason string) { r.refusals = append(r.refusals, quote.Line(reason)) }

func (r *Restore) refuseUnlessForced(reason, advice string) {
	if r.options.Force {
		r.node.warn("%s", reason)
	} else {
		r.refuse(reason + ". " + advice)
	}
}

// plan compares the backup with the node. It changes nothing.
func (r *Restore) plan(ctx context.Context) error {
	ring, _ := os.ReadFile(r.node.Paths.CorosyncConf()) // a node without the file belongs to no cluster
	r.ring = nodesOfRing(ring)
	r.checkCluster(identityOfRing(r.backup.contents(corosyncConf)), identityOfRing(ring))
	host, _ := os.Hostname()
	for _, f := range r.backup.files {
		where, _ := locate(f.path)
		if !r.selects(where.part) {
			continue
		}
		if f.path == machineKey && host != r.backup.Host {
			r.note("%s is not restored, because it identifies the machine %s.", machineKey, r.backup.Host)
		} else if err := r.planFile(where, f); err != nil {
			return err
		}
	}
	if r.node.mayBeRunning(ctx, "messagingd") {
		r.planForRunningNode()
	}
	r.checkRing()
	if r.backup.cib == nil && slices.Contains(r.options.Only, string(partCIB)) {
		return fail(NoCIB, "the backup has no CIB")
	}
	if r.backup.cib == nil || !r.selects(partCIB) {
		return nil
	}
	return r.planCIB(ctx)
}

func (r *Restore) planFile(where location, f file) error {
	var unknown []string
	f.owner, unknown = f.owner.onThisMachine()
	for _, name := range unknown {
		r.note("This machine has no %s, so its files are given to you.", name)
	}
	act, err := compare(r.node.Paths, where, f)
	if errors.Is(err, os.ErrPermission) {
		return fail(Denied, "%w; run the command as root", err)
	}
	if err != nil {
		return fail(Unwritable, "%s", quote.Line(err.Error()))
	}
	if act != keep {
		r.files = append(r.files, fileChange{file: f, where: where, action: act})
	}
	return nil
}

// planForRunningNode refuses to replace the ring's files, because the next reload or restart would apply them to this
// node alone and cut it off from the others.
func (r *Restore) planForRunningNode() {
	var ring []string
	for _, c := range r.files {
		switch {
		case c.isDir || c.action == adjust:
		case c.where.part == partRing && c.action == replace:
			ring = append(ring, c.path)
		case c.where.part == partSettings:
			r.note("The daemons read most settings only when they start.")
		case c.where.part == partSecrets:
			r.note("The secrets are restored only on this node. To copy them to the others first, " +
				"restore with --only secrets and run 'cibsecret sync'.")
		}
	}
	if len(ring) > 0 {
		r.refuse("the cluster is running on this node, so " + strings.Join(ring, " and ") + " cannot be replaced. " +
			"Stop it with 'crm cluster stop', or keep the ring's files with --only settings,secrets,cib")
	}
}

// Describe returns the plan as lines of text. They may contain control characters from the backup.
func (r *Restore) Describe() []string {
	lines := []string{fmt.Sprintf("Backup of %s from %s: %s", r.backup.Host, r.backup.Created.Local().Format(time.DateTime), r.backup.describe())}
	if len(r.files) > 0 {
		lines = append(lines, "Changes to the files of this node:")
	}
	for _, c := range r.files {
		lines = append(lines, "  "+string(c.action)+" "+r.node.Paths.Abs(c.path))
	}
	return slices.Concat(lines, r.cibLines, r.notes)
}

// confirmUnchangedCIB makes sure that a configuration which equals the saved one cannot be lost in a merge.
func (r *Restore) confirmUnchangedCIB(ctx context.Context) error {
	if r.current == nil {
		return nil
	}
	if err := r.writeCIB(ctx); err != nil {
		return &Error{Reason: CIBUnusable, Err: err}
	}
	return nil
}

// Apply applies the plan, unless it is refused. It changes the files first, because the configuration may need the
// secrets, and because only the files can be rolled back without any effect on the resources.
func (r *Restore) Apply(ctx context.Context) error {
	if err := r.Refusal(); err != nil {
		return err
	}
	if r.IsEmpty() {
		return r.confirmUnchangedCIB(ctx)
	}
	t := &transaction{node: r.node.Paths}
	if err := t.apply(r.files); err != nil {
		return rollBack(t, Unwritable, err)
	}
	var err error
	if r.current != nil {
		err = r.writeCIB(ctx)
	}
	if outcome := cib.OutcomeOf(err); outcome != cib.OutcomeOpen && outcome != cib.OutcomeMade {
		return rollBack(t, CIBRejected, err)
	}
	if err := t.finish(); err != nil {
		r.node.warn("cannot remove the copy of a replaced file: %v", err)
	}
	if err != nil {
		return fail(CIBRejected, "the files are restored, but the cluster has not confirmed "+
			"the configuration: %w; run the command again", err)
	}
	return nil
}

func rollBack(t *transaction, reason Reason, cause error) error {
	if err := t.rollBack(); err != nil {
		return fail(reason, "%w\nThe rollback failed too: %w\nAny files that were replaced are kept "+
			"beside the new ones, under names that begin with %s.", cause, err, tempPrefix)
	}
	return fail(reason, "%w\nNothing was changed.", cause)
}
