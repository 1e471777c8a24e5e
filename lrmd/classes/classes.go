// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/agents/heartbeat"
	"github.com/quorate/quorate/agents/lsb"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/agents/service"
	"github.com/quorate/quorate/agents/systemd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd/link"
)

// Config describes the node that a [Table] is created for.
type Config struct {
	Paths paths.Tree
	Env   []string // environment of the current process
	Clock clock.Clock
	Log   *slog.Logger
}

// New returns the table of agent classes for a node. To support a new class, add a row
// here.
func New(cfg Config) *Table {
	paths, base, run := cfg.Paths, Env(cfg), exec.Runner{Clock: cfg.Clock}
	var scripts service.Scripts = lsb.New(lsb.Config{Dir: paths.Abs("/etc/init.d"), Env: base, Exec: run})
	units := systemd.New(systemd.Config{
		Clock: cfg.Clock, Log: cfg.Log, StateDir: filepath.Join(paths.RunDir(), "lrmd", "systemd"), Env: &base,
	})
	var machine *systemd.Class
	if paths.Root == "" || paths.Root == "/" { // A node with its own root must not use the host's systemd units.
		scripts, machine = unitScripts{Scripts: scripts, units: units}, units
	}
	ocfDirs, heartbeatDir := ocf.Dirs(paths.Root, cfg.getenv("OCF_RA_PATH")), paths.Abs("/etc/ha.d/resource.d")
	initScripts := newAgentFiles(cfg.Clock, paths.Abs("/etc/init.d"))
	programs := ocf.New(ocf.Config{
		Dirs: ocfDirs, Root: paths.OCFRoot(), Env: base,
		Dir: filepath.Join(paths.PacemakerDir(), "cores"), Secrets: secrets(paths), Exec: run,
	})
	return Of(
		Row{"ocf", ocfClass{
			Class: programs, bundleMounts: installedProgramMounts, bundleKey: paths.Abs("/etc/pacemaker/authkey"),
			files: newAgentFiles(cfg.Clock, ocfDirs...), units: machine,
			connections: remoteAgent{
				guests: new(awaitedGuests),
				dialer: link.Dialer{Files: link.FilesOf(paths, cfg.getenv), Resolver: &link.Resolver{Dir: paths.RemoteAddressDir()}},
				dir:    filepath.Join(paths.RunDir(), "lrmd", "remote"),
			},
		}},
		Row{"lsb", scriptClass{scripts, initScripts, machine}},
		Row{"service", scriptClass{
			service.New(scripts, units).WithState(filepath.Join(paths.RunDir(), "lrmd", "service")), initScripts, machine,
		}},
		Row{"systemd", units},
		Row{"heartbeat", scriptClass{
			heartbeat.New(heartbeat.Config{Dir: heartbeatDir, Env: base, Secrets: secrets(paths), Exec: run}),
			newAgentFiles(cfg.Clock, heartbeatDir), machine,
		}},
		Row{"stonith", Fence(cfg)},
	)
}

// Local returns the table for a command-line tool that inspects agents without going
// through the daemons.
func Local(paths paths.Tree) *Table {
	return New(Config{Paths: paths, Env: os.Environ(), Clock: clock.Boottime(), Log: slog.New(slog.DiscardHandler)})
}

// Fence returns the class that runs a node's fence agents.
func Fence(cfg Config) *fence.Class {
	return fence.New(fence.Config{
		Dirs: fence.Dirs(cfg.Paths.Root), Env: Env(cfg), Secrets: secrets(cfg.Paths), Exec: exec.Runner{Clock: cfg.Clock},
		State: filepath.Join(cfg.Paths.RunDir(), "lrmd", "stonith"),
	})
}

func secrets(p paths.Tree) string { return filepath.Join(p.PacemakerDir(), "lrm", "secrets") }

func (c Config) getenv(name string) string {
	for _, e := range slices.Backward(c.Env) {
		if v, ok := strings.CutPrefix(e, name+"="); ok {
			return v
		}
	}
	return ""
}

// Env returns the base environment for agents. If the node has its own root directory, Env adds two variables. One
// tells agents where to find the node's daemons. The other gives agents a state directory that is not shared with
// other nodes on the same machine.
func Env(cfg Config) []string {
	env := ocf.BaseEnv(cfg.Env)
	if root := cfg.Paths.Root; root != "" && root != "/" {
		env = append(env, paths.RootVariable+"="+root, "HA_RSCTMP="+cfg.Paths.Abs("/run/resource-agents"))
	}
	return env
}
