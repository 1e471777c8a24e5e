// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/node"
)

// A configBuilder builds the messaging engine's configuration from this machine's files, at
// startup and on each reload.
type configBuilder struct {
	source  node.Source
	classic *node.ClassicLog
	env     *daemon.Env
	started slog.Level // log level from the command line
	urgency conf.Urgency
}

// applyLogging applies the logging section of corosync.conf.
func (s *configBuilder) applyLogging(l conf.Logging) {
	out := node.OutputsOf(l, s.env.Journal, s.started)
	s.env.Level.Set(out.Stderr)
	s.env.Syslog.Set(out.Syslog, l.SyslogFacility)
	if err := s.classic.Configure(l, s.source.Abs); err != nil {
		s.env.Log.Warn("cannot write the log file", "error", err)
	}
}

func newConfigBuilder(ctx context.Context, env *daemon.Env, file, name string) (*configBuilder, error) {
	hostnameFile := ""
	if env.Paths.Root != "" {
		hostnameFile = env.Paths.Abs("/etc/hostname")
	}
	m, err := node.ThisMachine(ctx, hostnameFile, name)
	if err != nil {
		return nil, err
	}
	if file == "" {
		file = env.Paths.CorosyncConf()
	}
	s := &configBuilder{classic: node.NewClassicLog(env.Log, env.Clock.Wall, m.Hostname), env: env, started: env.Level.Level()}
	s.classic.Journal = env.Journal
	s.source = node.Source{
		ConfPath: file, KeyPath: env.Paths.Authkey(), StateDir: env.Paths.StateDir(), Abs: env.Paths.Abs,
		Machine: m, Clock: env.Clock, Log: env.Log, Announce: s.classic.Write, Logging: s.applyLogging,
		Refresh: func(ctx context.Context) (conf.Machine, error) { return node.ThisMachine(ctx, hostnameFile, name) },
	}
	return s, nil
}

func (s *configBuilder) build() (engine.Config, error) {
	c, err := node.Load(s.source)
	if err != nil {
		return engine.Config{}, err
	}
	if s.urgency, err = conf.ReadUrgency(c.SchedRR, c.Priority); err != nil {
		return engine.Config{}, err
	}
	s.applyLogging(c.Logging)
	if len(c.Quorum.Device.Heuristics.Execs) > 0 && os.Geteuid() != 0 && s.env.Paths.Root == "" {
		s.env.Log.Warn("the commands in quorum.device.heuristics will not run as root",
			"remedy", "run systemctl daemon-reload, then restart the daemon")
	}
	s.classic.Write(engine.Announcement{
		Level:  "notice",
		Subsys: "MAIN",
		Text:   fmt.Sprintf("Corosync Cluster Engine %s starting up", node.Version),
	})
	s.classic.Write(engine.Announcement{
		Level:  "info",
		Subsys: "MAIN",
		Text:   "Corosync built-in features: successfully read main configuration file '" + c.File + "'.",
	})
	cfg, err := node.Build(s.source, c)
	if err != nil {
		return cfg, err
	}
	s.classic.Write(engine.Announcement{
		Level:  "notice",
		Subsys: "TOTEM",
		Text:   "Initializing transport (" + transportText(c.Transport) + ").",
	})
	for _, l := range cfg.Links {
		s.classic.Write(engine.Announcement{
			Level:  "notice",
			Subsys: "TOTEM",
			Text:   fmt.Sprintf("The network interface [%s] is now up.", l.Local),
		})
	}
	reader := node.NewReader(s.source, c, &cfg)
	cfg.Read, cfg.ReadKey, cfg.Stranded = reader.Read, reader.ReadKey, reader.Stranded
	cfg.IsUnused = func() bool {
		_, err := os.Lstat(s.env.Paths.BootID())
		return errors.Is(err, os.ErrNotExist)
	}
	cfg.ReopenLogs = s.classic.Reopen
	return cfg, nil
}

func transportText(t conf.Transport) string {
	switch t {
	case conf.UDP:
		return "UDP/IP Multicast"
	case conf.UDPU:
		return "UDP/IP Unicast"
	}
	return "Kronosnet"
}
