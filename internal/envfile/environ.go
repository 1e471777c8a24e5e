// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package envfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/paths"
)

// maxFile is the maximum size of a file, in bytes. All variables together must fit into the environment of an agent.
const maxFile = 256 << 10

// ownFile holds Quorate's own settings, which systemd passes to the daemons.
const ownFile = "/etc/default/quorate"

// ownLink is a link to ownFile on RPM distributions. Some editing tools replace a link with a file, which nothing reads.
const ownLink = "/etc/sysconfig/quorate"

// classicFiles lists the files whose variables Pacemaker passes to its agents. Later files override earlier ones.
var classicFiles = []string{"/etc/sysconfig/pacemaker", "/etc/default/pacemaker", "/etc/sysconfig/sbd", "/etc/default/sbd"}

// An Environment holds environment variables by name.
type Environment map[string]string

// FromList converts a list of NAME=VALUE entries, as returned by [os.Environ].
func FromList(list []string) Environment {
	env := Environment{}
	for _, entry := range list {
		if name, value, ok := strings.Cut(entry, "="); ok {
			env[name] = value
		}
	}
	return env
}

// Get returns the value of a variable, or "".
func (env Environment) Get(name string) string { return env[name] }

// List returns the variables as NAME=VALUE entries, sorted by name.
func (env Environment) List() []string {
	list := make([]string, 0, len(env))
	for _, name := range slices.Sorted(maps.Keys(env)) {
		list = append(list, name+"="+env[name])
	}
	return list
}

// Load adds the variables of Pacemaker's and sbd's settings files to the environment of a daemon. Those files override
// the given environment, except for the variables that Quorate's own settings file has put there. Load logs a warning
// for each file or line that it cannot use, because a mistake in these files must not keep a daemon from starting.
func Load(node paths.Tree, environ []string, log *slog.Logger) Environment {
	env := FromList(environ)
	text, _ := read(node.Abs(ownFile)) // If this file cannot be read, no variable takes precedence.
	kept := ParseAsSystemd(text)
	maps.DeleteFunc(kept, func(name, _ string) bool {
		_, isSet := env[name]
		return !isSet
	})
	warnOfReplacedLink(node, log)
	for _, file := range classicFiles {
		text, err := read(node.Abs(file))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			log.Warn("cannot read a settings file", "file", file, "error", err.Error())
		}
		vars, problems := Parse(text, env.Get)
		for _, err := range problems {
			log.Warn("cannot use a line of a settings file", "file", file, "problem", err.Error())
		}
		for name, value := range vars {
			if _, isKept := kept[name]; !isKept {
				env[name] = value
			}
		}
	}
	return env
}

func warnOfReplacedLink(node paths.Tree, log *slog.Logger) {
	link, err := os.Stat(node.Abs(ownLink))
	if err != nil {
		return
	}
	if own, err := os.Stat(node.Abs(ownFile)); err != nil || !os.SameFile(link, own) {
		log.Warn("a settings file has no effect", "file", ownLink, "remedy", "move its settings to "+ownFile+", and delete it")
	}
}

// OfDaemons returns the variables that the settings files give to a daemon that systemd starts. It is meant for tools,
// whose own environment lacks the variables of Quorate's settings file. It logs the same warnings as [Load].
func OfDaemons(node paths.Tree, log *slog.Logger) Environment {
	text, _ := read(node.Abs(ownFile)) // systemd ignores this file too if it cannot be read.
	return Load(node, Environment(ParseAsSystemd(text)).List(), log)
}

func read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxFile {
		return nil, fmt.Errorf("%s is larger than %d KiB", path, maxFile>>10)
	}
	return text, nil
}

// agentSettings lists the PCMK_ variables that take effect through the agents on any kind of node.
var agentSettings = []string{"PCMK_debug", "PCMK_logfile", "PCMK_logfacility", "PCMK_stderr"}

// WarnOfUnusedSettings logs a warning for each of Pacemaker's settings that has no effect. The arguments after the logger
// name the settings that this kind of node supports.
func (env Environment) WarnOfUnusedSettings(log *slog.Logger, supported ...string) {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		isUsed := slices.Contains(agentSettings, name) || slices.Contains(supported, name)
		if strings.HasPrefix(name, "PCMK_") && env[name] != "" && !isUsed {
			log.Warn("a setting of Pacemaker has no effect on Quorate's daemons; it is only passed to agents", "variable", name)
		}
	}
}
