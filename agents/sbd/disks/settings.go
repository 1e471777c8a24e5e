// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/paths"
)

// The Ours function returns the SBD variables from Quorate's configuration file, as systemd passes them to lrmd.
func Ours(node paths.Tree) (sbd.Variables, error) {
	text, err := readFirst(node, "/etc/default/quorate")
	return envfile.ParseAsSystemd(text), err
}

// The Theirs function returns the variables from the sbd daemon's configuration file.
func Theirs(node paths.Tree) (sbd.Variables, error) {
	text, err := readFirst(node, "/etc/default/sbd", "/etc/sysconfig/sbd")
	return sbd.ParseVariables(string(text)), err
}

// readFirst reads the first of the given files that exists.
func readFirst(node paths.Tree, files ...string) ([]byte, error) {
	for _, file := range files {
		text, err := os.ReadFile(node.Abs(file))
		if !errors.Is(err, fs.ErrNotExist) {
			return text, err
		}
	}
	return nil, nil
}

// The Configured function returns the settings that a node needs to send SBD messages. If the devices argument is
// empty, the function uses the disks from Quorate's configuration file. If that file lists no disks, the function
// uses the disks from the sbd daemon's configuration file.
func Configured(node paths.Tree, devices []string) (sbd.Settings, error) {
	v, err := Ours(node)
	if err == nil && len(v.Devices()) == 0 {
		v, err = Theirs(node)
	}
	host, hostErr := os.Hostname()
	if err = errors.Join(err, hostErr); err != nil {
		return sbd.Settings{}, fmt.Errorf("read the SBD settings: %w", err)
	}
	s, _ := v.Settings(host) // Ignore errors, so that an invalid watcher setting cannot prevent fencing.
	if len(devices) > 0 {
		s.Devices = devices
	}
	return s, sbd.CheckDevices(s.Devices)
}
