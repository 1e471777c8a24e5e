// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/savedtext"
)

// pluginParameters returns the names of a stonith plugin's parameters, in the order in
// which ha.cf lists their values.
func pluginParameters(plugin string) []string {
	return strings.Fields(map[string]string{
		"apcmaster": "ipaddr login password", "baytech": "ipaddr login password", "apcmastersnmp": "ipaddr port community",
		"apcsmart": "ttydev hostlist", "nw_rpc100s": "ttydev hostlist", "cyclades": "ipaddr login serialport",
		"drac3": "host login password", "ibmhmc": "ipaddr", "wti_nps": "ipaddr password", "rps10": "rps10",
		"ipmilan":    "hostname ipaddr port auth priv login password reset_method",
		"rcd_serial": "hostlist ttydev dtr_rts msduration",
		"meatware":   "hostlist", "null": "hostlist", "ssh": "hostlist", "external/ssh": "hostlist",
		"external/ipmi":    "hostname ipaddr userid passwd interface",
		"external/ibmrsa":  "hostname ipaddr userid passwd type",
		"external/drac5":   "hostname ipaddr userid",
		"external/libvirt": "hostlist hypervisor_uri reset_method",
		"external/riloe":   "hostlist ilo_hostname ilo_user ilo_password ilo_can_reset ilo_protocol ilo_powerdown_method",
		"external/sbd":     "sbd_device", "external/xen0": "hostlist dom0",
	}[plugin])
}

func (c *converter) convertFencing() {
	for _, d := range c.config.all("stonith", "stonith_host") {
		switch words := strings.Fields(d.rest); {
		case len(words) < 2:
			c.Errorf(d.at, "arguments are missing: write `stonith_host FROM TYPE PARAMETERS` or `stonith TYPE FILE`")
		case d.name == "stonith":
			c.fence(d, "*", words[0], c.readStonithFile(d, words[1]))
		default:
			c.fence(d, strings.ToLower(words[0]), words[1], words[2:])
		}
	}
	if len(c.Fences) > 0 {
		c.Options.Set("stonith-enabled", true, "a node is fenced if it is lost or if a resource fails to stop on it")
		return
	}
	c.Options.Set("stonith-enabled", false, "ha.cf has no STONITH device")
	c.Notef(plan.Place{File: configFile}, "No STONITH device configured. Shared disks are not protected: "+
		"if the nodes lose all links, each node runs all services. "+
		"If a service fails to stop, it is now blocked; heartbeat rebooted the node in that case")
}

// readStonithFile reads a fence device's parameter file and returns the words in it. If the file does not exist at
// the given path, the method looks in the directory that contains ha.cf, in case the user copied the file there.
func (c *converter) readStonithFile(d directive, name string) []string {
	data, err := fs.ReadFile(c.in.Root, path.Clean("/" + name)[1:])
	for _, beside := range []string{strings.TrimPrefix(name, "/etc/ha.d/"), path.Base(name)} {
		if errors.Is(err, fs.ErrNotExist) && fs.ValidPath(beside) {
			data, err = fs.ReadFile(c.in.Dir, beside)
		}
	}
	var text string
	if err == nil {
		text, err = savedtext.Decode(data)
	}
	if err != nil {
		c.Errorf(d.at, "stonith: cannot read the parameter file %s: %v", name, err)
	}
	var words []string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			words = append(words, strings.Fields(line)...)
		}
	}
	return words
}

func (c *converter) fence(d directive, from, plugin string, words []string) {
	if from != "*" && !slices.Contains(c.Names(), from) {
		c.Errorf(d.at, "stonith_host: %q is not a node%s: specify the node that uses the device, or *",
			from, nearest.Aside(from, c.Names()))
	}
	f := &plan.Fence{
		Class:  "stonith",
		Type:   plugin,
		Why:    d.withLocation(d.name),
		Params: c.fenceParameters(d, plugin, words),
	}
	named := f.Params.Get("hostname") + " " + f.Params.Get("hostlist") + " " + f.Params.Get("nodename")
	targets := strings.Fields(strings.ToLower(strings.ReplaceAll(named, ",", " ")))
	for i, t := range targets {
		targets[i], _, _ = strings.Cut(t, ":") // an entry may have the form NODE:GUEST
	}
	if len(targets) > 0 {
		f.Params.Set("pcmk_host_list", strings.Join(targets, " "), "")
	} else {
		// Leave pcmk_host_list unset, so that the stonith plugin itself reports which nodes it can fence, as it
		// did under heartbeat. If the conversion guessed the list, the plugin could power off the wrong machine.
		targets = slices.DeleteFunc(c.Names(), func(n string) bool { return n == from })
	}
	f.ID = c.ID(append([]string{"fence"}, targets...)...)
	f.Watch(time.Hour, time.Minute)
	for _, n := range c.Names() {
		if n != from && (from != "*" || slices.Equal(targets, []string{n})) {
			f.Locations = append(f.Locations, plan.Location{
				Node:  n,
				Score: "-INFINITY",
				Why:   d.withLocation("only other nodes may use this fence device"),
			})
		}
	}
	c.Fences = append(c.Fences, f)
	c.Notef(d.at, "the plugin %s needs the package cluster-glue; test the device with stonith_admin --reboot", plugin)
}

func (c *converter) fenceParameters(d directive, plugin string, words []string) (params plan.Settings) {
	if !slices.ContainsFunc(words, func(w string) bool { return strings.Index(w, "=") < 1 }) {
		for _, w := range words {
			name, value, _ := strings.Cut(w, "=")
			params.Set(name, value, "")
		}
		return params
	}
	names := pluginParameters(plugin)
	if len(names) == 0 {
		c.Errorf(d.at, "the order of the parameters of %s is not known: write each as NAME=VALUE; "+
			"`stonith -t %[1]s -n` lists the names", plugin)
	}
	for i, name := range names[:min(len(names), len(words))] {
		if i == len(names)-1 { // the last parameter takes the rest of the line
			words[i] = strings.Join(words[i:], " ")
		}
		params.Set(name, words[i], "")
	}
	return params
}
