// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/paths"
)

// Ours returns the variables of a node's own daemons.
func Ours(node paths.Tree) (sbd.Variables, error) { return variables(node, "/etc/default/quorate") }

// Theirs returns the variables of the daemon sbd.
func Theirs(node paths.Tree) (sbd.Variables, error) {
	return variables(node, "/etc/default/sbd", "/etc/sysconfig/sbd")
}

// variables reads the first of the files that exists.
func variables(node paths.Tree, files ...string) (sbd.Variables, error) {
	for _, file := range files {
		text, err := os.ReadFile(node.Abs(file))
		if !errors.Is(err, fs.ErrNotExist) {
			return sbd.ParseVariables(string(text)), err
		}
	}
	return nil, nil
}

// Configured returns what a node sends messages with: its name, and the given devices or
// else those that it watches, by lrmd or by sbd.
func Configured(node paths.Tree, devices []string) (sbd.Settings, error) {
	v, err := Ours(node)
	if err == nil && len(v.Devices()) == 0 {
		v, err = Theirs(node)
	}
	host, nameless := os.Hostname()
	if err = errors.Join(err, nameless); err != nil {
		return sbd.Settings{}, fmt.Errorf("read the settings of SBD: %w", err)
	}
	s, _ := v.Settings(host) // what only a watcher reads must not keep a node from fencing
	if len(devices) > 0 {
		s.Devices = devices
	}
	return s, sbd.CheckDevices(s.Devices)
}
