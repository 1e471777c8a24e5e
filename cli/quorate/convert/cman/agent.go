// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"cmp"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
)

// agentMappings maps each rgmanager resource type to an OCF agent and its parameters. For example,
// "LVM-activate !vg_name=vgname" selects the agent LVM-activate and copies the XML attribute
// vg_name to the parameter vgname. An exclamation mark means that the attribute is required.
func agentMappings() map[string]string {
	const mount = " !mountpoint=directory fstype options"
	return map[string]string{
		"fs": "Filesystem !device" + mount, "clusterfs": "Filesystem !device" + mount, "netfs": "Filesystem" + mount,
		"bind-mount": "Filesystem !source=device" + mount,
		"lvm":        "LVM-activate !vg_name=vgname lv_name=lvname",
		"mysql":      "mysql config_file=config mysqld_options=additional_parameters",
		"postgres-8": "pgsql config_file=config postmaster_user=pgdba postmaster_options=start_opt",
		"apache":     "apache httpd httpd_options=options",
		"tomcat-5":   "tomcat tomcat_user catalina_base catalina_options=catalina_opts",
		"tomcat-6":   "tomcat tomcat_user catalina_base catalina_options=catalina_opts",
		"named":      "named config_file=named_config named_options",
		"openldap":   "slapd config_file=config url_list=services slapd_options=parameters",
		"nfsserver":  "nfsserver",
		"nfsclient":  "exportfs !target=clientspec options",
		"vm":         "VirtualDomain hypervisor_uri=hypervisor snapshot",
	}
}

// convertResource converts a resource element of cluster.conf. It returns nil if the element has no
// equivalent resource, as with <nfsexport>.
func (c *converter) convertResource(e *etree.Element, in scope) *plan.Resource {
	switch e.Tag {
	case "ip":
		return c.address(e)
	case "script":
		dir, name := path.Split(c.requiredText(e, "file"))
		if dir != "/etc/init.d/" && dir != "/etc/rc.d/init.d/" {
			c.Warnf(c.locationOf(e), "scripts must be in /etc/init.d: on each node, run ln -s %s%s /etc/init.d/%[2]s", dir, name)
		}
		return &plan.Resource{Class: "lsb", Type: name}
	case "smb", "samba":
		c.Warnf(c.locationOf(e), "<%s> is converted to /etc/init.d/smb, which uses the machine's own smb.conf: "+
			"edit that file to bind Samba to the service's address", e.Tag)
		return &plan.Resource{Class: "lsb", Type: "smb"}
	case "nfsexport":
		c.Notef(c.locationOf(e), "each nfsclient becomes an export; the NFS server must run on each node")
		return nil
	}
	words := strings.Fields(agentMappings()[e.Tag])
	if len(words) == 0 {
		known := slices.AppendSeq([]string{"ip", "script", "samba", "nfsexport"}, maps.Keys(agentMappings()))
		c.Errorf(c.locationOf(e), "unknown resource <%s>%s: remove it, and add its agent with crm configure afterwards",
			e.Tag, nearest.Aside(e.Tag, known))
		return nil
	}
	r := plan.OCF(words[0])
	for _, word := range words[1:] {
		word, needed := strings.CutPrefix(word, "!")
		attr, param, _ := strings.Cut(word, "=")
		if needed {
			c.requiredText(e, attr)
		}
		r.Params.Set(cmp.Or(param, attr), c.text(e, attr), "")
	}
	c.setDerivedParameters(r, e, in)
	return r
}

// setDerivedParameters sets the agent parameters that cannot be copied directly from an attribute in
// cluster.conf.
func (c *converter) setDerivedParameters(r *plan.Resource, e *etree.Element, in scope) {
	switch r.Type {
	case "Filesystem":
		c.filesystem(r, e)
	case "LVM-activate":
		r.Params.Set("vg_access_mode", "tagging", "rgmanager used an LVM tag to protect a volume group")
	case "apache":
		config := cmp.Or(c.text(e, "config_file"), "conf/httpd.conf")
		if root := cmp.Or(c.text(e, "server_root"), "/etc/httpd"); !path.IsAbs(config) {
			config = path.Join(root, config)
		}
		r.Params.Set("configfile", config, "")
	case "tomcat":
		c.Warnf(c.locationOf(e), "the tomcat agent needs the parameters java_home and catalina_home: "+
			"set them with crm resource param")
	case "nfsserver":
		if dir := cmp.Or(c.text(e, "path"), in.path); dir != "" {
			r.Params.Set("nfs_shared_infodir", path.Join(dir, cmp.Or(c.text(e, "nfspath"), ".clumanager/nfs")), "")
		}
	case "exportfs":
		if in.path == "" {
			c.Errorf(c.locationOf(e), "<nfsclient> needs a path attribute or an enclosing file system resource")
		}
		r.Params.Set("directory", in.path, "")
		r.Params.Set("fsid", cmp.Or(in.fsid, strconv.Itoa(int(crc32.ChecksumIEEE([]byte(in.path))>>2)+1)),
			"the fsid must be the same on all nodes, or clients get stale file handles")
	case "VirtualDomain":
		dir, _, _ := strings.Cut(cmp.Or(c.text(e, "path"), "/etc/libvirt/qemu"), ":")
		r.Params.Set("config", cmp.Or(c.text(e, "xmlfile"), path.Join(dir, c.text(e, "name")+".xml")), "")
		r.Params.Set("migration_transport", "ssh", "rgmanager also migrated virtual machines over ssh")
		r.Meta.Set("allow-migrate", true, "")
		c.markRead(e, "migrate", "use_virsh")
	}
}

func (c *converter) filesystem(r *plan.Resource, e *etree.Element) {
	switch e.Tag {
	case "netfs":
		host, export, kind := c.requiredText(e, "host"), c.text(e, "exportpath"), cmp.Or(c.text(e, "fstype"), "nfs")
		if export == "" {
			export = c.requiredText(e, "export")
		}
		r.Params.Set("fstype", kind, "")
		r.Params.Set("device", host+":"+export, "")
		if kind == "cifs" {
			r.Params.Set("device", "//"+path.Join(host, export), "")
		}
	case "bind-mount":
		r.Params.Set("fstype", "none", "")
		r.Params.Set("options", strings.TrimSuffix("bind,"+r.Params.Get("options"), ","), "")
	case "clusterfs":
		c.clusterFilesystem(r, e)
	}
	r.Params.Set("force_unmount", c.flag(e, "force_unmount", false), "")
	if e.Tag != "clusterfs" && c.flag(e, "force_fsck", false) { // other nodes may have a cluster file system mounted
		r.Params.Set("run_fsck", "force", "")
	}
}

func (c *converter) address(e *etree.Element) *plan.Resource {
	ip, mask, _ := strings.Cut(c.text(e, "address"), "/")
	r, err := plan.Address(ip, mask)
	if err != nil {
		c.Errorf(c.locationOf(e), "<ip> has an invalid address attribute: %v", err)
		return nil
	}
	r.Params.Set("nic", c.text(e, "prefer_interface"), "")
	if c.flag(e, "monitor_link", true) {
		c.Notef(c.locationOf(e), "monitor_link has no effect: to move the address %s when its network link fails, "+
			"add a clone of ocf:pacemaker:ping", ip)
	}
	return r
}
