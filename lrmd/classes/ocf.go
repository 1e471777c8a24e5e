// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"cmp"
	"context"
	_ "embed" // for the embedded agent metadata
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/agents/systemd"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/link"
)

//go:embed remote.xml
var connectionMetadata string

// ocfClass extends the OCF class with support for remote and guest nodes.
type ocfClass struct {
	*ocf.Class
	files       *agentFiles
	units       *systemd.Class // see [scriptClass]
	connections remoteAgent
	bundleKey   string // key file that is mounted into bundle containers
	// bundleMounts returns the files to mount into a bundle's container, as pairs of host
	// path and container path.
	bundleMounts func() [][2]string
}

// Run implements [Class].
func (c ocfClass) Run(ctx context.Context, req agents.Request) agents.Result {
	if isConnection(req.Provider, req.Type) {
		return c.connections.run(ctx, req)
	}
	if isBundleGuestStart(req) {
		// Check the key file before mounting it. If the file were missing, Docker would create a directory at its
		// path.
		if err := (link.Files{Authkey: c.bundleKey}).CheckShared(); err != nil {
			return agents.Failed(agents.NotInstalled, agents.StatusDone, "%v; run 'quorate remote authkey' to create a key", err)
		}
		req.Params = maps.Clone(req.Params)
		for _, m := range c.bundleMounts() {
			if !strings.Contains(req.Params["run_opts"], ":"+m[1]) { // skip the mount if a storage mapping already provides it
				req.Params["run_opts"] += " -v " + m[0] + ":" + m[1] + ":ro"
			}
		}
	}
	res := scriptClass{c.Class, c.files, c.units}.Run(ctx, req)
	if req.Action == "monitor" && req.Interval > 0 && res.Exit == agents.NotRunning && req.Params["CRM_meta_role"] != "Stopped" {
		c.connections.guests.onGuestStopped(req.Instance)
	}
	if req.Type == "Filesystem" && c.units != nil {
		res = c.units.TrackMount(ctx, req, res)
	}
	return res
}

// Metadata implements [Class].
func (c ocfClass) Metadata(ctx context.Context, provider, typ string) (string, error) {
	if isConnection(provider, typ) {
		return connectionMetadata, nil
	}
	if failure := c.files.await(ctx, agents.Request{Provider: provider, Type: typ, Timeout: ocf.MetadataTimeout}); failure != nil {
		return "", cmp.Or(ctx.Err(), errors.New(failure.Reason))
	}
	return c.Class.Metadata(ctx, provider, typ)
}

func isConnection(provider, typ string) bool {
	return lrmd.Agent{Class: "ocf", Provider: provider, Type: typ}.IsConnection()
}

// isBundleGuestStart reports whether req starts a bundle container that will host a primitive resource. It
// recognizes such a container by the options that the scheduler adds to the run_opts parameter.
func isBundleGuestStart(req agents.Request) bool {
	options := req.Params["run_opts"]
	return req.Action == "start" && (req.Type == "podman" || req.Type == "docker") &&
		strings.Contains(options, " -e PCMK_remote_port=") && strings.Contains(options, ":/etc/pacemaker/authkey")
}

// bundleTools are the tools that agents may call from inside a bundle.
var bundleTools = []string{
	"quorate",
	"attrd_updater",
	"cibadmin",
	"crm_attribute",
	"crm_failcount",
	"crm_master",
	"crm_mon",
	"crm_node",
	"crm_resource",
	"crmadmin",
}

// installedProgramMounts returns the mounts that make Quorate's remote daemon, tools and agents available in a
// container. These programs are statically linked, so they run in any image. The mounts hide any Pacemaker
// programs in the image, because Pacemaker's programs cannot talk to a Quorate cluster.
func installedProgramMounts() [][2]string {
	self, _ := os.Executable()
	list := [][2]string{
		{filepath.Join(filepath.Dir(self), "remoted"), "/usr/sbin/pacemaker-remoted"},
		{"/usr/lib/quorate/ocf", "/usr/lib/quorate/ocf"},
	}
	if tools, err := exec.LookPath("quorate"); err == nil {
		for _, name := range bundleTools {
			list = append(list, [2]string{tools, "/usr/sbin/" + name})
		}
	}
	return slices.DeleteFunc(list, func(m [2]string) bool {
		_, err := os.Stat(m[0])
		return err != nil
	})
}
