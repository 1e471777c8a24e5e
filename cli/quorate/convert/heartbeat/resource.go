// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	scripts "github.com/quorate/quorate/agents/heartbeat"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/value"
)

// timeout is the operation timeout of converted resources. It is long because heartbeat
// had no timeout.
const timeout = 2 * time.Minute

// packagedServices lists services that Linux distributions ship. The conversion might run on a machine that is not a
// cluster node. The init scripts of these services are often not installed on such a machine. The conversion then
// prints only a note about the missing script, instead of a warning.
const packagedServices = `apache2 bind9 cron crond dhcpd dovecot exim4 haproxy httpd lighttpd mariadb memcached mysql mysqld named nfs
	nfs-kernel-server nfs-server nfslock nginx nmb openvpn postfix postgresql proftpd redis samba sendmail slapd smb smbd squid tomcat vsftpd`

// agentParameters maps the positional arguments of a heartbeat resource script, such as Filesystem, to
// OCF parameters. It returns the parameter names in argument order, and the number of required
// arguments.
func agentParameters(name string) (params []string, required int) {
	needed, optional, _ := strings.Cut(map[string]string{
		"Filesystem": "device directory | fstype options", "LVM": "volgrpname", "MailTo": "email | subject",
		"IPsrcaddr": "ipaddress", "apache": "| configfile", "Raid1": "raidconf raiddev", "portblock": "protocol portno action",
		"db2": "instance", "Xinetd": "service", "Delay": "| startdelay stopdelay mondelay", "WinPopup": "hostfile",
		"ICP": "driveid device", "ServeRAID": "serveraid mergegroup", "LinuxSCSI": "scsi", "WAS": "| config",
	}[name], "|")
	return strings.Fields(needed + optional), len(strings.Fields(needed))
}

func (c *converter) resource(w word) *plan.Resource {
	r, err := c.agent(w)
	if err != nil {
		c.Errorf(w.at, "%s: %v", w.text, err)
		return &plan.Resource{}
	}
	r.Why = w.at.String() + ": " + w.text
	if ip := r.Params.Get("ip"); ip != "" {
		r.ID = c.ID("ip", ip)
		r.Watch(10*time.Second, timeout)
		return r
	}
	r.ID = c.ID(r.Type, cmp.Or(r.Params.Get("directory"), r.Params.Get("1")))
	delay, _ := value.Duration(r.Params.Get("startdelay"))
	stopDelay, _ := value.Duration(r.Params.Get("stopdelay"))
	r.Watch(30*time.Second, timeout+max(delay, stopDelay))
	return r
}

func (c *converter) agent(w word) (*plan.Resource, error) {
	name, rest, _ := strings.Cut(w.text, "::")
	ip, _, _ := strings.Cut(w.text, "/")
	if _, err := netip.ParseAddr(ip); err == nil || strings.Contains(ip, ".") && strings.Trim(ip, "0123456789.") == "" {
		return parseAddress(w.text)
	}
	if name == "IPaddr" || name == "IPaddr2" || name == "IPv6addr" {
		return parseAddress(rest)
	}
	args := strings.Split(w.text, "::")[1:]
	params, required := agentParameters(name)
	if len(params) == 0 || len(args) == 0 && c.isCustomScript(name) {
		return c.findScript(w.at, name, args)
	}
	if name == "MailTo" && len(args) > 2 {
		args = []string{args[0], strings.Join(args[1:], " ")}
	}
	if len(args) < required || len(args) > len(params) {
		return nil, fmt.Errorf("wrong number of arguments: write %s::%s, with at least %d of these arguments",
			name, strings.Join(params, "::"), required)
	}
	r := plan.OCF(name)
	for i, arg := range args {
		r.Params.Set(params[i], arg, "")
	}
	if name != "Filesystem" && c.self >= 0 && !exists(c.in.Root, "usr/lib/ocf/resource.d/heartbeat/"+name) {
		c.Warnf(w.at, "the agent %s is missing: install the package resource-agents", name)
	}
	return r, nil
}

// isCustomScript reports whether the named script in heartbeat's resource.d directory was written
// by the user. It returns false for heartbeat's own wrappers around OCF agents.
func (c *converter) isCustomScript(name string) bool {
	text, err := fs.ReadFile(c.in.Dir, "resource.d/"+name)
	return err == nil && !bytes.Contains(text, []byte("hto-mapfuncs"))
}

// parseAddress parses ADDRESS[/MASK][/DEVICE[:LABEL]][/BROADCAST].
func parseAddress(text string) (*plan.Resource, error) {
	parts := strings.Split(text, "/")
	ip, parts := parts[0], parts[1:]
	next := func(numeric bool) (part string) {
		if len(parts) > 0 && (parts[0] == "" || numeric == (parts[0][0] >= '0' && parts[0][0] <= '9')) {
			part, parts = parts[0], parts[1:]
		}
		return part
	}
	r, err := plan.Address(ip, next(true))
	if err != nil {
		return nil, err
	}
	device, label, _ := strings.Cut(next(false), ":")
	broadcast := next(true)
	if _, err := netip.ParseAddr(broadcast); len(parts) > 0 || broadcast != "" && err != nil {
		return nil, fmt.Errorf("invalid address syntax: write %s/MASK/DEVICE/BROADCAST, in this order", ip)
	}
	r.Params.Set("nic", device, "")
	r.Params.Set("iflabel", label, "")
	r.Params.Set("broadcast", broadcast, "")
	return r, nil
}

// findScript looks for a script in the places that heartbeat searched, and then among the systemd
// units.
func (c *converter) findScript(at plan.Place, name string, args []string) (*plan.Resource, error) {
	if strings.Trim(strings.ToLower(name), hostCharacters+"@+") != "" || strings.Trim(name, ".") == "" {
		return nil, fmt.Errorf("%+q is not a valid script name: "+
			"specify a file in resource.d or /etc/init.d, and put :: before each argument", name)
	}
	if len(args) > scripts.MaxArguments {
		return nil, fmt.Errorf("a script takes at most %d arguments", scripts.MaxArguments)
	}
	r := &plan.Resource{Class: "heartbeat", Type: name}
	for i, arg := range args {
		r.Params = append(r.Params, plan.Setting{Name: strconv.Itoa(i + 1), Value: arg})
	}
	hasUnit := func(dir string) bool { return exists(c.in.Root, dir+"/systemd/system/"+name+".service") }
	switch st, err := fs.Stat(c.in.Dir, "resource.d/"+name); {
	case err == nil:
		if st.Mode()&0o111 == 0 {
			c.Warnf(at, "resource.d/%s is not executable, so it will not start: run chmod +x on the file", name)
		}
	case len(args) > 0:
		c.Warnf(at, "cannot locate resource script %s: "+
			"a script with arguments must be in /etc/ha.d/resource.d on each node (a symbolic link is enough)", name)
	case exists(c.in.Root, "etc/init.d/"+name):
		r.Class = "lsb"
	case slices.ContainsFunc([]string{"etc", "usr/lib", "lib"}, hasUnit):
		r.Class = "systemd"
	case c.self < 0 && slices.Contains(strings.Fields(packagedServices), name):
		r.Class = "service" // an init script or a systemd unit, whichever the nodes have
		c.Notef(at, "%s is not installed on this machine; its init script or systemd unit must exist on each node", name)
	default:
		r.Class = "lsb"
		c.Warnf(at, "cannot locate resource script %s in resource.d, in /etc/init.d or as a systemd unit: "+
			"install it on each node and convert again", name)
	}
	return r, nil
}

func exists(files fs.FS, name string) bool {
	_, err := fs.Stat(files, name)
	return err == nil
}
