// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A renaming describes how an obsolete setting is upgraded.
type renaming struct {
	old  string
	name string // the new name; "" drops the setting
	// If onlyValues is not empty, the renaming applies only to settings that have one of the listed values. The
	// values are separated by '|'. In a table of renamings, the entries with an empty onlyValues must come last.
	onlyValues string
	// If the prefix field is not empty, the renaming applies only to settings whose value starts with the prefix
	// and contains no comma. The upgrade removes the prefix from the value.
	prefix string
	value  string // the new value; "" keeps the old one
	where  string // the section that the setting moves to
	why    string // the explanation in the upgrade note
}

// properties210 are the cluster properties that schema 3.0 no longer has.
var properties210 = []renaming{
	{
		old: "cluster-infrastructure", onlyValues: strings.Join(oldStacks, "|"),
		why: "corosync (2+) infrastructure can be used instead, though the value is not of significance",
	},
	{old: "cluster_recheck_interval", name: "cluster-recheck-interval"},
	{old: "dc_deadtime", name: "dc-deadtime"},
	{old: "default-action-timeout", name: "timeout", where: "op_defaults"},
	{old: "default_action_timeout", name: "timeout", where: "op_defaults"},
	{old: "default-migration-threshold", why: setThreshold},
	{old: "default_migration_threshold", why: setThreshold},
	{old: "default-resource-stickiness", name: "resource-stickiness", where: "rsc_defaults"},
	{old: "default_resource_stickiness", name: "resource-stickiness", where: "rsc_defaults"},
	{
		old:        "default-resource-failure-stickiness",
		onlyValues: "-INFINITY",
		name:       "migration-threshold",
		value:      "1",
		where:      "rsc_defaults",
	},
	{old: "default-resource-failure-stickiness", why: setThreshold},
	{
		old:        "default_resource_failure_stickiness",
		onlyValues: "-INFINITY",
		name:       "migration-threshold",
		value:      "1",
		where:      "rsc_defaults",
	},
	{old: "default_resource_failure_stickiness", why: setThreshold},
	{old: "election_timeout", name: "election-timeout"},
	{old: "expected-quorum-votes", why: "corosync (2+) infrastructure tracks quorum on its own"},
	{old: "is-managed-default", name: "is-managed", where: "rsc_defaults"},
	{old: "is_managed_default", name: "is-managed", where: "rsc_defaults"},
	{old: "no_quorum_policy", name: "no-quorum-policy"},
	{old: "notification-agent", why: useAlerts},
	{old: "notification-recipient", why: useAlerts},
	{old: "remove_after_stop", name: "remove-after-stop"},
	{old: "shutdown_escalation", name: "shutdown-escalation"},
	{old: "startup_fencing", name: "startup-fencing"},
	{old: "stonith_action", name: "stonith-action"},
	{old: "stonith_enabled", name: "stonith-enabled"},
	{old: "stop_orphan_actions", name: "stop-orphan-actions"},
	{old: "stop_orphan_resources", name: "stop-orphan-resources"},
	{old: "symmetric_cluster", name: "symmetric-cluster"},
	{old: "transition_idle_timeout", name: "cluster-delay"},
}

const (
	setThreshold = "migration-threshold in rsc_defaults can be configured instead"
	useAlerts    = "standalone alerts can be configured instead"
	useBundles   = "i.e. resource at hand disabled; isolation wrappers obsoleted with bundle resources"
)

// params210 and meta210 are the resource parameters and meta-attributes that schema 3.0 no longer has.
var (
	params210 = []renaming{
		{old: "pcmk_arg_map", name: "pcmk_host_argument", prefix: "port:"},
		{old: "pcmk_arg_map"},
		{old: "pcmk_list_cmd", name: "pcmk_list_action"},
		{old: "pcmk_monitor_cmd", name: "pcmk_monitor_action"},
		{old: "pcmk_off_cmd", name: "pcmk_off_action"},
		{old: "pcmk_on_cmd", name: "pcmk_on_action"},
		{old: "pcmk_reboot_cmd", name: "pcmk_reboot_action"},
		{old: "pcmk_status_cmd", name: "pcmk_status_action"},
	}
	meta210 = []renaming{
		{old: "isolation", name: "target-role", value: "Stopped", why: useBundles},
		{old: "isolation-host", name: "target-role", value: "Stopped", why: useBundles},
		{old: "isolation-instance", name: "target-role", value: "Stopped", why: useBundles},
		{old: "isolation-wrapper", name: "target-role", value: "Stopped", why: useBundles},
		{old: "resource-failure-stickiness", onlyValues: "-INFINITY", name: "migration-threshold", value: "1"},
		{old: "resource-failure-stickiness", why: "migration-threshold can be configured instead"},
		{old: "resource_failure_stickiness", onlyValues: "-INFINITY", name: "migration-threshold", value: "1"},
		{old: "resource_failure_stickiness", why: "migration-threshold can be configured instead"},
	}
)

// hasObsoleteMeta210 reports whether any resource has an obsolete meta-attribute that the upgrade must translate.
// Schema 3.0 accepts some of these attributes, but the cluster ignores them. Without the translation, those attributes
// would stop taking effect, and the cluster would move the resource under different conditions than before the upgrade.
func hasObsoleteMeta210(root *etree.Element) bool {
	for e := range document.All(document.Section(root, "resources"), "meta_attributes") {
		for p := range document.Children(e, "nvpair") {
			if find(meta210, p) != nil {
				return true
			}
		}
	}
	return false
}

func find(table []renaming, p *etree.Element) *renaming {
	name, value := document.Get(p, "name"), document.Get(p, "value")
	for i := range table {
		r := &table[i]
		switch {
		case r.old != name:
		case r.onlyValues != "" && !slices.Contains(strings.Split(r.onlyValues, "|"), value):
		case r.prefix != "" && (!strings.HasPrefix(value, r.prefix) || strings.Contains(value, ",")):
		default:
			return r
		}
	}
	return nil
}

// prefix210 is the ID prefix of the elements that the upgrade to 3.0 adds.
const prefix210 = "_2TO3_"

// An upgrader210 upgrades a CIB from schema 2.10 to 3.0.
type upgrader210 struct {
	root *etree.Element
	note func(string)
}

// upgrade210 replaces the constructs that schema 3.0 no longer has.
func upgrade210(root *etree.Element, note func(string)) error {
	u := &upgrader210{root, note}
	if err := u.expandReferences(); err != nil {
		return err
	}
	document.Set(root, "validate-with", schemaNames[v30])
	u.upgradeProperties()
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if document.Get(n, "type") == "normal" {
			document.Set(n, "type", "member")
		}
	}
	var resources []*etree.Element
	walkTree(document.Section(root, "resources"), func(e *etree.Element) {
		if e.Tag == "primitive" || e.Tag == "template" {
			resources = append(resources, e)
		}
	})
	for _, r := range resources {
		u.upgradeOperations(r)
		u.demoteSuperseded(r, "instance_attributes", params210)
		u.demoteSuperseded(r, "meta_attributes", meta210)
		for _, set := range r.ChildElements() {
			switch set.Tag {
			case "instance_attributes":
				u.applyRenamings(set, params210)
			case "meta_attributes":
				u.applyRenamings(set, meta210)
				dedupeTargetRole(set)
			default:
				continue
			}
			dropEmpty(set)
		}
	}
	for c := range document.Children(document.Section(root, "constraints"), "rsc_colocation") {
		for _, name := range []string{"score-attribute", "score-attribute-mangle"} {
			if document.Unset(c, name) {
				u.note("INFO: Constraints-colocation: " + document.ID(c) + ": dropping " + name + ": was actually never in effect")
			}
		}
	}
	u.restoreReferences()
	return nil
}

// dropEmpty removes a set that has no nvpairs left.
func dropEmpty(set *etree.Element) {
	if document.Child(set, "nvpair") == nil {
		drop(set)
	}
}

// applyRenamings renames or drops the settings in an attribute set, according to the given table.
func (u *upgrader210) applyRenamings(set *etree.Element, table []renaming) {
	for _, p := range set.ChildElements() {
		if p.Tag != "nvpair" {
			continue
		}
		r := find(table, p)
		if r == nil {
			continue
		}
		u.noteRenaming(set, p, r)
		if r.name == "" {
			drop(p)
			continue
		}
		renamePair(p, r)
	}
}

// noteRenaming adds an upgrade note for a setting that is dropped or changes its meaning.
func (u *upgrader210) noteRenaming(set, p *etree.Element, r *renaming) {
	if r.why == "" {
		return
	}
	kind, what := "INFO", "dropping "+r.old
	if r.name != "" {
		kind, what = "WARNING", fmt.Sprintf("%s becomes %s=%s", r.old, r.name, r.value)
	}
	u.note(fmt.Sprintf("%s: %s %s: %s: %s", kind, set.Tag, document.ID(p), what, r.why))
}

// renamePair applies a renaming to an nvpair.
func renamePair(p *etree.Element, r *renaming) {
	document.Set(p, "name", r.name)
	switch {
	case r.value != "":
		document.Set(p, "value", r.value)
	case r.prefix != "":
		document.Set(p, "value", strings.TrimPrefix(document.Get(p, "value"), r.prefix))
	}
}

// dedupeTargetRole removes the duplicate target-role=Stopped settings that renaming can produce.
func dedupeTargetRole(set *etree.Element) {
	seen := false
	for _, p := range set.ChildElements() {
		if p.Tag != "nvpair" || document.Get(p, "name") != "target-role" || document.Get(p, "value") != "Stopped" {
			continue
		}
		if seen {
			drop(p)
		}
		seen = true
	}
}

// upgradeProperties renames or drops obsolete cluster properties, or moves them to the
// defaults sections.
func (u *upgrader210) upgradeProperties() {
	u.moveToDefaults("op_defaults")
	u.moveToDefaults("rsc_defaults")
	properties := document.Section(u.root, "crm_config")
	u.demoteSuperseded(properties, "cluster_property_set", properties210)
	for _, set := range properties.ChildElements() {
		u.applyRenamings(set, properties210)
		dropEmpty(set)
	}
}

// During the upgrade, each reference to an attribute set is temporarily replaced by a copy of that set. These are
// the ID prefixes for such a copy and for the elements inside the copy.
const (
	copyPrefix = "_cibtr-2_"
	partPrefix = "__cibtr-2_"
)

var foldTags = []string{"cluster_property_set", "instance_attributes", "meta_attributes"}

// expandReferences replaces each reference to an attribute set with a copy of that set.
func (u *upgrader210) expandReferences() error {
	sets := map[string][]*etree.Element{}
	var refs []*etree.Element
	walkTree(u.root, func(e *etree.Element) {
		if !slices.Contains(foldTags, e.Tag) {
			return
		}
		if has(e, "id-ref") {
			refs = append(refs, e)
		} else {
			sets[e.Tag+" "+document.ID(e)] = append(sets[e.Tag+" "+document.ID(e)], e)
		}
	})
	for _, ref := range refs {
		id := document.Get(ref, "id-ref")
		found := sets[ref.Tag+" "+id]
		if len(found) != 1 {
			return fmt.Errorf("%w: %s id-ref=%q matches %d elements instead of one", ErrNotUpgradable, ref.Tag, id, len(found))
		}
		c := document.Clone(found[0])
		for _, k := range c.ChildElements() {
			walkTree(k, func(e *etree.Element) {
				if has(e, "id") && e.Tag != "resource_ref" {
					document.Set(e, "id", partPrefix+id+"__"+document.ID(e))
				}
			})
		}
		document.Set(c, "id", copyPrefix+id)
		replace(ref, c)
	}
	return nil
}

// restoreReferences undoes [upgrader210.expandReferences]. A copied set is turned back into a
// reference if it still equals its original.
func (u *upgrader210) restoreReferences() {
	sets := map[string]*etree.Element{}
	var copies []*etree.Element
	walkTree(u.root, func(e *etree.Element) {
		if !slices.Contains(foldTags, e.Tag) {
			return
		}
		if strings.HasPrefix(document.ID(e), copyPrefix) {
			copies = append(copies, e)
		} else {
			sets[e.Tag+" "+document.ID(e)] = e
		}
	})
	for _, c := range copies {
		id := strings.TrimPrefix(document.ID(c), copyPrefix)
		if original := sets[c.Tag+" "+id]; original != nil && document.Equal(withoutIDs(original), withoutIDs(c)) {
			replace(c, document.New(c.Tag, "id-ref", id))
		}
	}
}

func withoutIDs(e *etree.Element) *etree.Element {
	c := document.Clone(e)
	walkTree(c, func(k *etree.Element) { document.Unset(k, "id") })
	return c
}
