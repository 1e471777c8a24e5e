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

// Config says for which node the table is.
type Config struct {
	Paths paths.Tree
	Env   []string // the process's own environment
	Clock clock.Clock
	Log   *slog.Logger
}

// New returns a node's table. A new class of agents is a row here.
func New(cfg Config) *Table {
	paths, base, run := cfg.Paths, Env(cfg), exec.Runner{Clock: cfg.Clock}
	scripts := lsb.New(lsb.Config{Dir: paths.Abs("/etc/init.d"), Env: base, Exec: run})
	units := systemd.New(systemd.Config{Clock: cfg.Clock, Log: cfg.Log})
	programs := ocf.New(ocf.Config{
		Dirs: ocf.Dirs(paths.Root, cfg.getenv("OCF_RA_PATH")), Root: paths.OCFRoot(), Env: base,
		Dir: filepath.Join(paths.PacemakerDir(), "cores"), Secrets: secrets(paths), Exec: run,
	})
	return Of(
		Row{"ocf", ocfClass{Class: programs, lent: ownPrograms, bundleKey: paths.Abs("/etc/pacemaker/authkey"), connections: connections{
			guests: new(awaitedGuests),
			dialer: link.Dialer{Files: link.FilesOf(paths, cfg.getenv)}, dir: filepath.Join(paths.RunDir(), "lrmd", "remote"),
		}}},
		Row{"lsb", scripts},
		Row{"service", service.New(scripts, units)},
		Row{"systemd", units},
		Row{"heartbeat", heartbeat.New(heartbeat.Config{Dir: paths.Abs("/etc/ha.d/resource.d"), Env: base, Exec: run})},
		Row{"stonith", Fence(cfg)},
	)
}

// Local returns the table of the node that a tool works on, without its daemons.
func Local(paths paths.Tree) *Table {
	return New(Config{Paths: paths, Env: os.Environ(), Clock: clock.Boottime(), Log: slog.New(slog.DiscardHandler)})
}

// Fence returns the class of a node's fence agents, for whoever fences nodes.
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

// Env is the environment that agents of the node have. A relocated node's agents
// find its daemons, and keep their state apart from those of other nodes of the
// machine.
func Env(cfg Config) []string {
	env := ocf.BaseEnv(cfg.Env)
	if root := cfg.Paths.Root; root != "" && root != "/" {
		env = append(env, paths.RootVariable+"="+root, "HA_RSCTMP="+cfg.Paths.Abs("/run/resource-agents"))
	}
	return env
}
