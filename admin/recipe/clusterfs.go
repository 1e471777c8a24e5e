// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import (
	"cmp"

	"github.com/quorate/quorate/internal/value"
)

// A cluster runs only one instance of each lock daemon on a node, so these clones have fixed IDs. Every recipe that
// needs one of them writes the same text, and adding the same text again changes nothing.
const (
	dlmClone      = "c-dlm"
	lvmlockdClone = "c-lvmlockd"
)

// sharedGroup is the name of the part that activates a volume group on all nodes.
const sharedGroup = "lvm"

const (
	dlmNeeds      = "dlm-controld and libstonithd26, with the unit dlm disabled; fencing; no-quorum-policy=freeze"
	lvmlockdNeeds = "lvm2-lockd, with its units disabled and use_lvmlockd = 1"
)

// lockManagers returns the recipes that start only the lock daemons. The daemons must run before a shared volume group
// or an OCFS2 file system can be created.
func lockManagers() []Recipe {
	return []Recipe{
		{Name: "dlm", Short: "the distributed lock manager on each node", Needs: dlmNeeds, writeRelations: writeDLM},
		{
			Name:           "clvm",
			Short:          "the lock managers for shared LVM volume groups on each node",
			Needs:          dlmNeeds + "; " + lvmlockdNeeds,
			writeRelations: writeLVMLocking,
		},
	}
}

// clusterFilesystem returns the recipe for GFS2 or OCFS2.
func clusterFilesystem(fstype, title, tools string) Recipe {
	mount := part{
		agent: "ocf:heartbeat:Filesystem", ops: ops(120, 120, 60),
		params: []Param{
			{Name: "device", Short: "the device to mount", Required: true},
			{Name: "directory", Short: "the mount point", Required: true},
			{Name: "options", Short: "the mount options"},
		},
		derived: func(*builder) []string { return []string{"fstype=" + fstype} },
	}
	group := volumeGroup().withName(sharedGroup, "vg").asOptional()
	group.derived = func(*builder) []string { return []string{"vg_access_mode=lvmlockd", "activation_mode=shared"} }
	return Recipe{
		Name:  fstype,
		Short: title + " file system that all nodes mount at once",
		Needs: tools + "; " + dlmNeeds + "; " + shared + "; for a volume group, " + lvmlockdNeeds,
		parts: []part{mount, group},
		settings: []Param{
			{Name: "dlm", Short: "whether to add the lock managers; set it to false if you have your own", Default: "true"},
			{Name: "lock-clone", Short: "the clone of your own lock managers; the default is c-dlm, or c-lvmlockd with a volume group"},
		},
		writeRelations: writeClusterFilesystem,
	}
}

func writeClusterFilesystem(b *builder) {
	locks, writeLocks, members := dlmClone, writeDLM, []string{mainService}
	if b.ids[sharedGroup] != "" {
		locks, writeLocks, members = lvmlockdClone, writeLVMLocking, []string{sharedGroup, mainService}
	}
	if own := b.values["lock-clone"]; own == "" && value.True(cmp.Or(b.values["dlm"], "true")) {
		writeLocks(b)
	} else {
		locks = cmp.Or(own, locks)
	}
	asGroup(members...)(b)
	b.line("clone c-%s g-%[1]s meta interleave=true", b.ids[mainService])
	writeDependency(b, "c-"+b.ids[mainService], locks)
}

// fenceOnFailure extends the monitor with which the text of [ops] ends. A lock daemon that has died leaves its locks in
// the kernel, and only a reboot releases them.
const fenceOnFailure = " on-fail=fence"

func writeDLM(b *builder) {
	b.line("primitive dlm ocf:pacemaker:controld %s", ops(90, 100, 60)+fenceOnFailure)
	b.line("clone %s dlm meta interleave=true", dlmClone)
}

func writeLVMLocking(b *builder) {
	writeDLM(b)
	b.line("primitive lvmlockd ocf:heartbeat:lvmlockd %s", ops(90, 100, 90)+fenceOnFailure)
	b.line("clone %s lvmlockd meta interleave=true", lvmlockdClone)
	writeDependency(b, lvmlockdClone, dlmClone)
}

// writeDependency makes each instance of a clone start after the instance of another clone on the same node.
func writeDependency(b *builder, clone, first string) {
	b.line("order %s-after-%s Mandatory: %[2]s %[1]s", clone, first)
	b.line("colocation %s-with-%s inf: %[1]s %[2]s", clone, first)
}
