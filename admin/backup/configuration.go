// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging/conf"
)

// planCIB compares the configuration in the backup with that of the node.
func (r *Restore) planCIB(ctx context.Context) error {
	if !r.node.hasLiveCIB(ctx) {
		return r.planStoredCIB()
	}
	store, err := r.node.OpenCIB()
	if err != nil {
		return &Error{Reason: CIBUnusable, Err: err}
	}
	defer func() { _ = store.Close() }()
	ctx, cancel := context.WithTimeout(ctx, cibTimeout)
	defer cancel()
	if r.current, err = cibio.ReadLatest(ctx, store, client); err != nil {
		return &Error{Reason: CIBUnusable, Err: err}
	}
	r.checkCluster(identityOfCIB(r.backup.cib), identityOfCIB(r.current))
	next := document.Clone(r.current)
	if err := r.replaceConfiguration(next); err != nil {
		return fail(BadConfig, "%w", err)
	}
	if r.changesCIB = !sameConfiguration(r.current, next); !r.changesCIB {
		return nil
	}
	r.cibLines = append([]string{"Changes to the configuration:"}, indent(config.Between(r.current, next).Diff(secret.Named))...)
	switch p, err := preview.Of(r.current, next, time.Now()); {
	case err != nil:
		r.note("The effect on the resources cannot be predicted: %v", err)
	case len(p.Actions) > 0:
		r.cibLines = append(append(r.cibLines, "The cluster will then:"), indent(p.Summary())...)
		if len(p.Stopping) > 0 {
			r.note("These resources will stop: %s", strings.Join(p.Stopping, ", "))
		}
	}
	return nil
}

func indent(lines []string) []string {
	var indented []string
	for _, text := range lines {
		for line := range strings.Lines(text) {
			indented = append(indented, "  "+strings.TrimSuffix(line, "\n"))
		}
	}
	return indented
}

func sameConfiguration(a, b *etree.Element) bool {
	return document.Equal(document.Child(a, "configuration"), document.Child(b, "configuration"))
}

// replaceConfiguration replaces the configuration in a CIB with the saved one. The CIB keeps its version, its status, its
// nodes and what [config.Config.Restore] keeps. It also keeps its schema, unless the saved configuration needs a newer one.
func (r *Restore) replaceConfiguration(root *etree.Element) error {
	from := r.backup.cib
	if up, err := schema.Upgrade(from, schema.Of(root)); err == nil {
		from = up.CIB
	}
	old := document.Child(root, "configuration")
	if old == nil {
		return errors.New("the cluster's configuration cannot be read; run the command as root")
	}
	from = document.Clone(from)
	if nodes := document.Section(from, "nodes"); nodes != nil {
		keepNodes(document.Child(old, "nodes"), nodes, r.ring)
	}
	conf := config.New(root, nil)
	conf.Restore(from, r.options.Modes)
	for _, text := range conf.Notes() {
		r.note("Note: %s.", text)
	}
	root.InsertChildAt(old.Index(), document.Child(conf.Root(), "configuration"))
	root.RemoveChild(old)
	if len(schema.Validate(root, nil)) > 0 {
		document.Set(root, "validate-with", schema.Of(from))
	}
	if faults := schema.Validate(root, nil); len(faults) > 0 {
		return fmt.Errorf("the saved configuration does not fit this cluster: %s", faults[0])
	}
	return nil
}

// writeCIB restores the configuration of a running cluster, unless it has changed since the user saw the differences.
func (r *Restore) writeCIB(ctx context.Context) error {
	// Ignore signals, because an interrupted write would leave it open whether the files must be rolled back.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cibTimeout)
	defer cancel()
	store, err := r.node.OpenCIB()
	if err != nil {
		return cib.NotSent(err)
	}
	defer func() { _ = store.Close() }()
	return cibio.Edit(ctx, store, client, func(root *etree.Element) error {
		if !config.Same(r.current, root) {
			return cib.NotSent(errors.New("somebody has changed the configuration in the meantime; run the command again"))
		}
		return r.replaceConfiguration(root)
	})
}

// planStoredCIB plans the restore of the configuration on a stopped node. It never replaces a stored CIB, which may be
// the only one that has the latest acknowledged writes.
func (r *Restore) planStoredCIB() error {
	entries, err := os.ReadDir(r.node.Paths.CIBDir())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fail(Unreadable, "%w", err)
	}
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return strings.HasPrefix(e.Name(), "cib") || strings.HasPrefix(e.Name(), "changes-")
	}) {
		if stored, err := disk.ReadLatest(r.node.Paths.CIBDir()); err != nil || !config.Same(r.backup.cib, stored) {
			r.refuse("this stopped node has another CIB, which can be replaced only while the cluster runs. " +
				"Restore the files with --only ring,settings,secrets, start the cluster, and run this command again")
		}
		return nil
	}
	// With the lowest version and no identity, the new CIB loses against that of any node that has survived.
	seed := document.Clone(r.backup.cib)
	agentstate.Keep(seed, document.Empty("")) // the disks may have newer data than when the agents wrote their state
	document.SetVersions(seed, 0, 1, 0)
	for _, name := range []string{"dc-uuid", "have-quorum", "no-quorum-panic", "execution-date"} {
		seed.RemoveAttr(name)
	}
	daemons := owner{uid: os.Geteuid(), gid: os.Getegid()}
	if daemons.uid == 0 {
		daemons.user, daemons.group = ipc.UserName, ipc.GroupName
	}
	r.note("The CIB is a new one. If another node still has the cluster's CIB, that one replaces it.")
	return cmp.Or(
		r.planFile(cibLocation, file{path: cibLocation.path, isDir: true, mode: 0o700, owner: daemons}),
		r.planFile(cibLocation, file{path: filepath.Join(cibLocation.path, cibName), mode: 0o600, owner: daemons, data: document.Format(seed)}))
}

// An identity tells clusters apart.
type identity struct {
	name  string
	nodes []string
}

func identityOfCIB(root *etree.Element) identity {
	var id identity
	for pair := range document.All(document.Section(root, "crm_config"), "nvpair") {
		if document.Get(pair, "name") == "cluster-name" {
			id.name = document.Get(pair, "value")
		}
	}
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		id.nodes = append(id.nodes, strings.ToLower(document.Get(n, "uname")))
	}
	return id
}

// identityOfRing returns the identity in the text of a corosync.conf, or the zero identity if the text is not valid.
func identityOfRing(text []byte) identity {
	ring, err := conf.Read(corosyncConf, text)
	if err != nil {
		return identity{}
	}
	id := identity{name: ring.ClusterName}
	for _, n := range ring.Nodes {
		if n.Name != "" {
			id.nodes = append(id.nodes, strings.ToLower(n.Name))
		}
	}
	return id
}

// differsFrom reports whether two identities have different names or no node in common. What is unknown does not differ.
func (id identity) differsFrom(other identity) bool {
	shareNode := slices.ContainsFunc(id.nodes, func(n string) bool { return slices.Contains(other.nodes, n) })
	return id.name != "" && other.name != "" && id.name != other.name || len(id.nodes) > 0 && len(other.nodes) > 0 && !shareNode
}

func (id identity) String() string {
	return fmt.Sprintf("%s (%s)", cmp.Or(id.name, "without a name"), strings.Join(id.nodes, " "))
}

// checkCluster refuses the restore if the backup and the node belong to different clusters, unless it is forced.
func (r *Restore) checkCluster(saved, here identity) {
	if r.isForeign || !saved.differsFrom(here) {
		return
	}
	r.isForeign = true
	r.refuseUnlessForced(fmt.Sprintf("the backup comes from the cluster %s, but this node belongs to the cluster %s", saved, here),
		"Add --force to restore it here anyway")
}
