// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/ipc"
)

// File returns the path of the CIB file that the environment variable CIB_shadow or CIB_file selects. It returns
// "" if neither is set, which means that the tool works on the live cluster. As in Pacemaker, CIB_shadow takes
// precedence over CIB_file.
func File(io *cli.IO) string {
	if name := io.Env("CIB_shadow"); name != "" {
		return Shadow(io, name)
	}
	return io.Env("CIB_file")
}

// RequireCluster returns an error if the user has selected a CIB file or a shadow copy. A user who works on a file does
// not expect a real node to change. [Guard] applies this check to calls of the daemons. A tool calls it directly before it
// changes a node in any other way, such as through ssh, an agent or the node's files.
func RequireCluster(io *cli.IO) error {
	if file := File(io); file != "" {
		return exit.Errorf(exit.UnimplementFeature, "%s: this command acts on the running cluster, "+
			"but you are working on the file %s; run 'cib use live' in crm, or unset CIB_shadow and CIB_file", io.Tool, file)
	}
	return nil
}

// Shadow returns the path of the named shadow copy. Users other than root and the daemon user keep
// their copies in ~/.cib.
func Shadow(io *cli.IO, name string) string {
	dir := io.Env("CIB_shadow_dir")
	if dir == "" {
		dir = io.Paths.CIBDir()
		if home := io.Env("HOME"); io.Paths.Root == "" && filepath.IsAbs(home) && !Administrator() {
			dir = filepath.Join(home, ".cib")
		}
	}
	return filepath.Join(dir, "shadow."+filepath.Base(name))
}

// Administrator reports whether the tool runs as root or as the daemon user. ACLs do not
// apply to these two users.
func Administrator() bool {
	id := os.Geteuid()
	if id == 0 {
		return true
	}
	u, err := user.LookupId(strconv.Itoa(id))
	return err == nil && u.Username == ipc.UserName
}

// Real returns a copy of the tool's environment in which CIB_shadow is unset. With that copy, a tool
// works on the live cluster, or on the file that CIB_file names.
func Real(io *cli.IO) *cli.IO {
	real := *io
	real.Env = func(name string) string {
		if name == "CIB_shadow" {
			return ""
		}
		return io.Env(name)
	}
	return &real
}
