// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	_ "embed" // the metadata
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/link"
)

//go:embed remote.xml
var connectionMetadata string

// ocfClass is the OCF class with what remote and guest nodes need of it.
type ocfClass struct {
	*ocf.Class
	connections connections
	bundleKey   string // the file that a bundle's container is given
	// lent returns what a bundle's container gets of this machine: paths there by paths here.
	lent func() [][2]string
}

// Run implements [Class].
func (c ocfClass) Run(ctx context.Context, req agents.Request) agents.Result {
	if isConnection(req.Provider, req.Type) {
		return c.connections.run(ctx, req)
	}
	if startsGuestOfBundle(req) {
		// Docker would make a folder in the place of a key that is missing.
		if err := (link.Files{Authkey: c.bundleKey}).CheckShared(); err != nil {
			return agents.Failed(agents.NotInstalled, agents.StatusDone, "%v; quorate remote authkey makes one", err)
		}
		req.Params = maps.Clone(req.Params)
		for _, m := range c.lent() {
			if !strings.Contains(req.Params["run_opts"], ":"+m[1]) { // else a storage mapping has it
				req.Params["run_opts"] += " -v " + m[0] + ":" + m[1] + ":ro"
			}
		}
	}
	res := c.Class.Run(ctx, req)
	if req.Action == "monitor" && req.Interval > 0 && res.Exit == agents.NotRunning && req.Params["CRM_meta_role"] != "Stopped" {
		c.connections.guests.down(req.Instance)
	}
	return res
}

// Metadata implements [Class].
func (c ocfClass) Metadata(ctx context.Context, provider, typ string) (string, error) {
	if isConnection(provider, typ) {
		return connectionMetadata, nil
	}
	return c.Class.Metadata(ctx, provider, typ)
}

func isConnection(provider, typ string) bool {
	return lrmd.Agent{Class: "ocf", Provider: provider, Type: typ}.IsConnection()
}

// startsGuestOfBundle knows the container of a bundle with a primitive by the options
// that the policy engine gives it.
func startsGuestOfBundle(req agents.Request) bool {
	options := req.Params["run_opts"]
	return req.Action == "start" && (req.Type == "podman" || req.Type == "docker") &&
		strings.Contains(options, " -e PCMK_remote_port=") && strings.Contains(options, ":/etc/pacemaker/authkey")
}

// lentTools are the tools that agents call.
var lentTools = []string{"quorate", "attrd_updater", "cibadmin", "crm_attribute", "crm_failcount", "crm_master", "crm_mon", "crm_node", "crm_resource", "crmadmin"}

// ownPrograms lists the remote daemon, the tools and the agents of this installation. They
// are static, so they run in any image; and Pacemaker's, which an image may have in their
// places, could not talk to this cluster.
func ownPrograms() [][2]string {
	self, _ := os.Executable()
	list := [][2]string{{filepath.Join(filepath.Dir(self), "remoted"), "/usr/sbin/pacemaker-remoted"}, {"/usr/lib/quorate/ocf", "/usr/lib/quorate/ocf"}}
	if tools, err := exec.LookPath("quorate"); err == nil {
		for _, name := range lentTools {
			list = append(list, [2]string{tools, "/usr/sbin/" + name})
		}
	}
	return slices.DeleteFunc(list, func(m [2]string) bool {
		_, err := os.Stat(m[0])
		return err != nil
	})
}
