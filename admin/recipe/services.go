// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/admin/words"
)

// These are the names of the auxiliary resources that several recipes share.
const (
	mainService = ""
	vip         = "virtual-ip"
	fs          = "filesystem"
	export      = "exportfs"
)

// shared is a prerequisite of several recipes.
const shared = "storage that all nodes can access and that is not listed in /etc/fstab"

// All returns the recipes.
func All() []Recipe { return append(services(), blockStorage()...) }

func services() []Recipe {
	ip, disk := address().withName(vip, "ip"), filesystem().withName(fs, "fs")
	return []Recipe{
		{
			Name:  vip,
			Short: "an IP address that moves between nodes",
			Needs: "an interface on each node in the subnet of the virtual IP address",
			parts: []part{address()},
		},
		{Name: fs, Short: "a file system that one node mounts at a time", Needs: shared, parts: []part{filesystem()}},
		{
			Name:           "apache",
			Short:          "the Apache web server with a virtual IP address",
			Needs:          "Apache with mod_status, with its systemd unit disabled",
			parts:          []part{webServer("apache", "/etc/apache2/apache2.conf"), ip, disk.asOptional()},
			writeRelations: asGroup(fs, vip, mainService),
		},
		{
			Name: "nginx", Short: "the nginx web server with a virtual IP address", Needs: "nginx, with its systemd unit disabled",
			parts:          []part{webServer("nginx", "/etc/nginx/nginx.conf"), ip, disk.asOptional()},
			writeRelations: asGroup(fs, vip, mainService),
		},
		{
			// The IP address starts last, so that clients cannot reach the server before
			// the export exists.
			Name:           "nfsserver",
			Short:          "an NFS server with an export and a virtual IP address",
			Needs:          "the kernel NFS server, with its systemd unit disabled and its init script not executable; " + shared,
			parts:          []part{nfsServer(), nfsExport().withName(export, "export"), ip, disk.asOptional()},
			writeRelations: asGroup(fs, mainService, export, vip),
		},
		{
			Name:  "nfs-ganesha",
			Short: "a user-space NFS server with a virtual IP address",
			Needs: "NFS-Ganesha, with its exports configured and its systemd unit disabled; " + shared,
			parts: []part{unit("nfs-ganesha"), ip, disk.asOptional()}, writeRelations: asGroup(fs, mainService, vip),
		},
		{
			Name:  export,
			Short: "an additional NFS export",
			Needs: "an NFS server; add the export to its group with configure modgroup",
			parts: []part{nfsExport()},
		},
		{
			Name: "postgresql", Short: "a replicated database with a virtual IP address on the promoted node",
			Needs: "PostgreSQL, with its systemd unit disabled; " +
				"the same data on all nodes (copy it with pg_basebackup); a pg_hba.conf that allows replication",
			parts: []part{postgres(), ip}, writeRelations: asPromotableClone("promoted-max=1", vip),
		},
		{
			Name: "mariadb", Short: "a replicated database with a virtual IP address on the promoted node",
			Needs: "MariaDB, with its systemd unit disabled, log_bin enabled, a unique server_id and a replication user; " +
				"the same data on all nodes; the bc program",
			parts: []part{mariadb(), ip}, writeRelations: func(b *builder) {
				// Set clone-max to the number of database nodes. The agent waits for that many nodes
				// to report their replication position before it elects a primary.
				asPromotableClone(fmt.Sprint("promoted-max=1 clone-max=", len(strings.Fields(b.values["node_list"]))), vip)(b)
			},
		},
		{
			Name:  "haproxy",
			Short: "a load balancer on each node, with a virtual IP address that follows a running instance",
			Needs: "HAProxy listening on all addresses, with its systemd unit disabled",
			parts: []part{unit("haproxy"), ip}, writeRelations: asClone(vip),
		},
	}
}

func blockStorage() []Recipe {
	ip, disk := address().withName(vip, "ip"), filesystem().withName(fs, "fs")
	return []Recipe{
		{
			Name:           "lvm",
			Short:          "an LVM volume group that is active on one node at a time",
			Needs:          `lvm2 with system_id_source = "uname"; a volume group on ` + shared,
			parts:          []part{volumeGroup(), disk.asOptional()},
			writeRelations: asGroup(mainService, fs),
		},
		{
			Name:           "iscsi",
			Short:          "an iSCSI target with one disk and a virtual IP address",
			Needs:          "tgt, with its systemd unit disabled; " + shared,
			parts:          []part{iscsiTarget(), iscsiDisk().withName("lun", "lun"), unit("tgt").withName("daemon", "daemon"), ip},
			writeRelations: asGroup("daemon", mainService, "lun", vip),
		},
		{
			Name:           "iscsi-lio",
			Short:          "an iSCSI target in the kernel with one disk and a virtual IPv4 address",
			Needs:          "targetcli-fb, with its systemd units disabled; " + shared,
			parts:          []part{lioTarget(), lioDisk().withName("lun", "lun"), ip},
			writeRelations: asGroup(mainService, "lun", vip),
		},
		{
			Name:  "drbd",
			Short: "a disk mirrored between two nodes and mounted on the promoted node",
			Needs: "drbd-utils, and a DRBD resource that has completed its initial synchronization",
			parts: []part{drbd(), disk.asOptional()}, writeRelations: asPromotableClone("promoted-max=1 clone-max=2", fs),
		},
		clusterFilesystem("gfs2", "a GFS2", "gfs2-utils"),
		clusterFilesystem("ocfs2", "an OCFS2", "ocfs2-tools"),
	}
}

func (p part) withName(name, suffix string) part {
	p.name, p.suffix = name, suffix
	return p
}

func (p part) asOptional() part {
	p.optional = true
	return p
}

// ops returns start, stop and monitor operations with the given timeouts in seconds.
func ops(start, stop, monitor int) string {
	return fmt.Sprintf("op start timeout=%ds op stop timeout=%ds op monitor interval=10s timeout=%ds", start, stop, monitor)
}

// roleOps is crm text that defines the additional operations of a promotable resource: promote, demote, notify,
// and a monitor for the unpromoted role.
//
// roleOps must be appended directly to the text that [ops] returns. That text ends with a monitor operation, and
// roleOps starts with "role=Promoted". In the combined text, that monitor operation therefore applies to the promoted
// role. The monitors for the two roles must have different intervals.
const roleOps = " role=Promoted op monitor interval=15s timeout=30s role=Unpromoted" +
	" op promote timeout=120s op demote timeout=120s op notify timeout=90s"

func address() part {
	return part{agent: "ocf:heartbeat:IPaddr2", ops: ops(20, 20, 20), params: []Param{
		{Name: "ip", Short: "the IP address that clients use", Required: true},
		{Name: "cidr_netmask", Short: "the prefix length; the default is that of the network"},
		{Name: "nic", Short: "the network interface; the default is the interface in the subnet of the IP address"},
		{Name: "broadcast", Short: "the broadcast address; the default is that of the network"},
	}}
}

func filesystem() part {
	return part{agent: "ocf:heartbeat:Filesystem", ops: ops(60, 60, 40), params: []Param{
		{Name: "device", Short: "the device to mount", Required: true},
		{Name: "directory", Short: "the mount point", Required: true},
		{Name: "fstype", Short: "the file system type, such as ext4", Required: true},
		{Name: "options", Short: "the mount options"},
	}}
}

func volumeGroup() part {
	return part{
		agent: "ocf:heartbeat:LVM-activate", ops: ops(90, 90, 90),
		params:  []Param{{Name: "vgname", Short: "the name of the volume group", Required: true}},
		derived: func(*builder) []string { return []string{"vg_access_mode=system_id"} },
	}
}

func webServer(agent, config string) part {
	return part{agent: "ocf:heartbeat:" + agent, ops: ops(60, 60, 30), params: []Param{
		{Name: "configfile", Short: "the server's configuration file", Default: config},
	}}
}

func nfsServer() part {
	return part{agent: "ocf:heartbeat:nfsserver", ops: ops(60, 60, 30), params: []Param{
		{Name: "nfs_shared_infodir", Short: "a directory on the shared storage for the clients' lock state", Required: true},
		{Name: "nfs_server_scope", Short: "a name for the server on all nodes; without it, a failover loses NFSv4 locks"},
	}}
}

func nfsExport() part {
	return part{agent: "ocf:heartbeat:exportfs", ops: ops(40, 120, 20), params: []Param{
		{Name: "directory", Short: "the directory to export", Required: true},
		{Name: "clientspec", Short: "the clients that may mount the export, such as 192.0.2.0/24", Required: true},
		{Name: "fsid", Short: "a number that is unique among the exports", Required: true},
		{Name: "options", Short: "the export options, as in exports(5)", Default: "rw,sync"},
	}}
}

func postgres() part {
	return part{
		agent: "ocf:heartbeat:pgsql", ops: ops(120, 120, 30) + roleOps,
		params: []Param{
			{Name: "node_list", Short: "the nodes that have a replica, separated by spaces", Required: true},
			{Name: "pgdata", Short: "the data directory", Required: true},
			{Name: "pgctl", Short: "the path of pg_ctl, such as /usr/lib/postgresql/15/bin/pg_ctl", Required: true},
			{Name: "config", Short: "the path of postgresql.conf, if it is not in the data directory"},
			{Name: "socketdir", Short: "the socket directory", Default: "/var/run/postgresql"},
			{Name: "pgport", Short: "the port; the default is 5432"},
			{Name: "repuser", Short: "the replication user; the default is postgres"},
			{Name: "rep_mode", Short: "the replication mode: sync or async", Default: "sync"},
			{Name: "tmpdir", Short: "the directory for the agent's lock file", Default: "/var/lib/postgresql/tmp"},
		},
		derived: func(b *builder) []string { return []string{"master_ip=" + words.Quote(b.values[vip+":ip"])} },
	}
}

func drbd() part {
	return part{agent: "ocf:linbit:drbd", ops: ops(240, 100, 30) + roleOps, params: []Param{
		{Name: "drbd_resource", Short: "the name of the resource in DRBD's configuration", Required: true},
		{Name: "drbdconf", Short: "the DRBD configuration file; the default is /etc/drbd.conf"},
	}}
}

func unit(name string) part { return part{agent: "systemd:" + name, ops: ops(100, 100, 100)} }

func mariadb() part {
	return part{agent: "ocf:heartbeat:mariadb", ops: ops(120, 120, 30) + roleOps, params: []Param{
		{Name: "node_list", Short: "the nodes that have a replica, separated by spaces", Required: true},
		{Name: "replication_user", Short: "the replication user", Required: true},
		{Name: "replication_passwd", Short: "the replication user's password", Required: true},
		{Name: "config", Short: "the server's configuration file; the default is /etc/mysql/my.cnf"},
		{Name: "datadir", Short: "the data directory; the default is /var/lib/mysql"},
	}}
}

func iscsiTarget() part {
	return part{
		agent: "ocf:heartbeat:iSCSITarget", ops: ops(20, 60, 20),
		params: []Param{
			{Name: "iqn", Short: "the target's name, such as iqn.2026-01.org.example:store", Required: true},
			{Name: "allowed_initiators", Short: "the addresses or networks that may log in, separated by spaces", Required: true},
			{Name: "tid", Short: "a number that is unique among the targets", Default: "1"},
			{Name: "incoming_username", Short: "the CHAP user name"},
			{Name: "incoming_password", Short: "the CHAP password"},
		},
		derived: func(*builder) []string { return []string{"implementation=tgt"} },
	}
}

func iscsiDisk() part {
	return part{
		agent: "ocf:heartbeat:iSCSILogicalUnit", ops: ops(20, 20, 20),
		params: []Param{
			{Name: "path", Short: "the block device", Required: true},
			{Name: "lun", Short: "the logical unit number on the target", Default: "1"},
		},
		derived: func(b *builder) []string {
			// Bypass the write cache. If this node fails, the writes in its cache are lost, and the iSCSI
			// initiator does not send them again.
			return []string{"implementation=tgt", "tgt_bsoflags=direct", "target_iqn=" + words.Quote(b.values["iqn"])}
		},
	}
}

func lioTarget() part {
	return part{
		agent: "ocf:heartbeat:iSCSITarget", ops: ops(60, 60, 20),
		params: []Param{
			{Name: "iqn", Short: "the target's name, such as iqn.2026-01.org.example:store", Required: true},
			{Name: "allowed_initiators", Short: "the names (IQNs) that may log in, separated by spaces", Required: true},
			{Name: "incoming_username", Short: "the CHAP user name"},
			{Name: "incoming_password", Short: "the CHAP password"},
		},
		derived: func(b *builder) []string {
			// The agent creates no portal for its default address. LIO can listen on an address before the node has it.
			return []string{"implementation=lio-t", "portals=" + words.Quote(b.values[vip+":ip"]+":3260")}
		},
	}
}

func lioDisk() part {
	p := iscsiDisk()
	p.ops = ops(60, 60, 20)
	p.derived = func(b *builder) []string {
		return []string{"implementation=lio-t", "target_iqn=" + words.Quote(b.values["iqn"])}
	}
	return p
}
