// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

const (
	configFile    = "ha.cf"
	keysFile      = "authkeys"
	resourcesFile = "haresources"
	oldCIB        = "var/lib/heartbeat/crm/cib.xml"
)

// An Input holds heartbeat's files and facts about the machine that converts them.
type Input struct {
	Dir  fs.FS // /etc/ha.d
	Root fs.FS // the machine's root directory, for finding init scripts and units
	// Hostname is this machine's name. If this machine is a cluster node, the conversion uses the Devices and
	// Resolve fields to find the addresses that heartbeat's files omit.
	Hostname string
	Devices  map[string][]netip.Prefix
	Resolve  func(name string) []netip.Addr
	// The Ping flag makes services prefer the nodes that can reach heartbeat's ping nodes. Without the flag,
	// services get this preference only if ha.cf starts the ipfail program.
	Ping bool
}

type converter struct {
	*plan.Plan
	in     Input
	config directives
	self   int // this machine's index in Nodes, or -1
}

// Convert converts heartbeat's files. If the conversion fails, the messages in the
// returned plan say why.
func Convert(in Input) *plan.Plan {
	c := &converter{Plan: &plan.Plan{}, in: in, self: -1}
	if !c.readConfig() {
		return c.Plan
	}
	c.convertNodes()
	c.convertLinks()
	deadping := c.convertTimeouts()
	c.convertLogging()
	ipfail := c.checkRespawnPrograms()
	c.deriveClusterKey()
	if crm := c.config.last("crm", "pacemaker", "release2"); c.parseChoice(crm, "respawn", "manual") != off {
		c.keepCIB(crm)
		return c.Plan
	}
	c.convertFencing()
	c.convertServices(c.failback(), c.convertPingNodes(ipfail, deadping))
	return c.Plan
}

// keepCIB reuses the CIB of a heartbeat cluster that ran Pacemaker.
func (c *converter) keepCIB(crm directive) {
	if _, err := fs.Stat(c.in.Dir, resourcesFile); err == nil {
		c.Warnf(plan.Place{File: resourcesFile}, "haresources is not used, because %s enables Pacemaker (the crm directive)", crm.at)
	}
	for _, d := range c.config.all("stonith", "stonith_host", "ping", "ping6", "ping_group") {
		c.Warnf(d.at, "%s has no effect when Pacemaker is enabled: configure it as a resource", d.name)
	}
	at := plan.Place{File: "cib.xml"}
	data, err := fs.ReadFile(c.in.Dir, at.File)
	for _, path := range []string{"var/lib/pacemaker/cib/cib.xml", oldCIB} {
		if errors.Is(err, fs.ErrNotExist) && c.self >= 0 {
			at.File = "/" + path
			data, err = fs.ReadFile(c.in.Root, path)
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		c.Warnf(crm.at, "Pacemaker's configuration was not found, so the cluster will run no services: "+
			"copy /%s into the directory that contains ha.cf", oldCIB)
		return
	}
	if err == nil {
		err = c.upgrade(at, data)
	}
	if err != nil {
		c.Errorf(at, "%v", err)
	}
}

func (c *converter) upgrade(at plan.Place, data []byte) error {
	root, err := document.Parse(data)
	if err != nil {
		return err
	}
	up, err := schema.Upgrade(root, schema.Target(schema.Of(root)))
	if err != nil {
		return fmt.Errorf("%w; run crm_verify -V -x on the file for details", err)
	}
	for _, note := range up.Notes {
		c.Notef(at, "%s", note)
	}
	// Heartbeat identified nodes by UUID. Replace the UUIDs with the new node IDs, so that the
	// nodes keep their attributes.
	for n := range document.Children(document.Section(up.CIB, "nodes"), "node") {
		if i := slices.Index(c.Names(), strings.ToLower(document.Get(n, "uname"))); i >= 0 {
			document.Set(n, "id", strconv.Itoa(c.Nodes[i].ID))
		}
	}
	c.Existing = up.CIB
	return nil
}
