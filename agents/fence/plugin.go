// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/internal/value"
)

// pluginRunner is the cluster-glue program that loads a plugin and runs one action.
const pluginRunner = "stonith"

// installedPlugins maps the names of the installed plugins to their files.
func (c *Class) installedPlugins() map[string]string {
	runner, err := exec.Find(c.cfg.Dirs, pluginRunner)
	if err != nil {
		return nil
	}
	found := map[string]string{}
	for prefix, pattern := range map[string]string{"": "stonith2/*.so", "external/": "external/*"} {
		files, _ := filepath.Glob(filepath.Join(runner, "../../lib*/stonith/plugins", pattern)) // fails only for a bad pattern
		for _, f := range files {
			if name := strings.TrimSuffix(filepath.Base(f), ".so"); value.PlainName(name) {
				found[prefix+name] = f
			}
		}
	}
	// These two plugins only load other plugins and are not devices themselves.
	delete(found, "external")
	delete(found, "rhcs")
	return found
}

// pluginCommand returns the command that runs an action of a plugin. The parameters are
// passed in the environment, because any user can read the arguments of a process.
func (c *Class) pluginCommand(call Call, o fenceparam.Options) (exec.Command, error) {
	action, err := pluginAction(o.Verb(call.Action), o.Port(call.Target))
	if err != nil {
		return exec.Command{}, fmt.Errorf("fence: %s: %w", call.Agent, err)
	}
	cmd := exec.Command{Args: append([]string{"-t", call.Agent, "-E"}, action...)}
	for _, name := range slices.Sorted(maps.Keys(call.Params)) {
		if !fenceparam.IsInternal(name) {
			cmd.Env = append(cmd.Env, name+"="+call.Params[name])
		}
	}
	cmd.Env = append(cmd.Env, c.env(call.Env)...)
	cmd.Path, err = exec.Find(c.cfg.Dirs, pluginRunner)
	return cmd, err
}

// pluginAction converts a fence action to options for the stonith program.
func pluginAction(verb, target string) ([]string, error) {
	switch verb {
	case "monitor", "status":
		return []string{"-S"}, nil
	case "list":
		return []string{"-l"}, nil
	case "reboot", "reset":
		verb = "reset"
	case "on", "off", "poweron", "poweroff":
		verb = strings.TrimPrefix(verb, "power")
	default:
		return nil, fmt.Errorf("unknown action %q: use reboot, off, on, list, status or monitor", verb)
	}
	if target == "" || strings.HasPrefix(target, "-") {
		return nil, fmt.Errorf("the %s action needs the name of the node to fence", verb)
	}
	return []string{"-T", verb, target}, nil
}

// withPluginActions adds the actions "list", "on", "off" and "reboot" to a plugin's metadata. Every plugin
// supports these actions, but no plugin declares them. If "list" were missing from the metadata, the cluster would
// assume that the device can fence any node.
func withPluginActions(text string) string {
	const actions = `<action name="list"/><action name="on"/><action name="off"/><action name="reboot"/>`
	return strings.Replace(text, "</actions>", actions+"\n</actions>", 1)
}
