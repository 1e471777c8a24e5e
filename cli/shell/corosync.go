// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/corosync"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/messaging/conf"
)

func corosyncLevel() *level {
	return &level{name: "corosync", short: "configuration and status of the messaging layer", commands: []command{
		{
			name:  "status",
			usage: "[ring|quorum|qdevice|qnetd]",
			short: "show the status of the links, the quorum or the quorum device",
			run:   hostQuery((*hostCommand).ringStatus),
		},
		{name: "show", short: "show corosync.conf", run: func(_ context.Context, sh *shell, _ []string) error {
			text, err := sh.readCorosyncConf()
			sh.io.Printf("%s", text)
			return err
		}},
		{name: "get", usage: "PATH", short: "show a value from corosync.conf, such as totem.token; if it is not set, " +
			"show the value in effect", run: ringValue},
		{
			name:  "set",
			usage: "PATH VALUE",
			short: "change a value in this node's corosync.conf",
			run: corosyncEditHandler("set PATH VALUE", 2, 2, func(f *ringconf.File, args []string) {
				f.Set(args[0], args[1])
			}),
		},
		{
			name:  "add-node",
			usage: "ADDRESS[,ADDRESS…] [NAME]",
			short: "add a node to this node's corosync.conf",
			run: corosyncEditHandler("add-node ADDRESS [NAME]", 1, 2, func(f *ringconf.File, args []string) {
				f.AddNode(ringconf.Node{Name: strings.Join(args[1:], ""), Addrs: strings.Split(args[0], ",")})
			}),
		},
		{
			name:  "del-node",
			usage: "NAME|ADDRESS",
			short: "remove a node from this node's corosync.conf",
			run: corosyncEditHandler("del-node NAME", 1, 1, func(f *ringconf.File, args []string) {
				f.RemoveNode(args[0])
			}),
		},
		{name: "edit", short: "edit this node's corosync.conf", run: hostHandler((*hostCommand).editRing)},
		{
			name:  "diff",
			usage: "[--checksum] [NODE…]",
			short: "compare corosync.conf between nodes",
			run: hostQuery(func(e *hostCommand, ctx context.Context, args []string) error {
				return e.compareFile(ctx, append([]string{ringconf.Path}, args...))
			}),
		},
		{name: "push", usage: "[-y] [NODE…]", short: "copy corosync.conf to the other nodes", run: hostHandler((*hostCommand).pushRing)},
		{
			name:  "pull",
			usage: "NODE",
			short: "replace this node's corosync.conf with another node's copy",
			run:   hostHandler((*hostCommand).pullRing),
		},
		{name: "reload", short: "reload corosync.conf on all nodes", run: reloadRing},
		{
			name:  "log",
			short: "show the log of the messaging layer on this node",
			run: hostQuery(func(e *hostCommand, ctx context.Context, _ []string) error {
				return e.runOnEach(ctx, []string{e.Fleet.Self}, "journalctl", "--no-pager", "--unit=quorate-messagingd")
			}),
		},
	}}
}

func (sh *shell) readCorosyncConf() (string, error) {
	text, err := os.ReadFile(sh.io.Paths.CorosyncConf())
	if err != nil {
		return "", fmt.Errorf("%s: %s", sh.io.Paths.CorosyncConf(), exit.Reason(err))
	}
	return string(text), nil
}

func ringValue(ctx context.Context, sh *shell, args []string) error {
	if len(args) != 1 {
		return errors.New("corosync.get: expected a key, such as totem.token")
	}
	key := args[0]
	text, _ := sh.readCorosyncConf() // if the file cannot be read, the value is requested from messagingd below
	if values := ringconf.Edit(text).Get(key); len(values) > 0 {
		sh.io.Printf("%s\n", strings.Join(values, "\n"))
		return nil
	}
	if strings.HasPrefix(key, "totem.") { // the effective totem values, including defaults, are under runtime.config
		key = "runtime.config." + key
	}
	return sh.call("corosync-cmapctl", func(io *cli.IO) error { return corosync.ShowKey(ctx, io, key) })
}

func reloadRing(ctx context.Context, sh *shell, _ []string) error {
	return sh.call("corosync-cfgtool", func(io *cli.IO) error { return corosync.Reload(ctx, io, sh.force) })
}

// corosyncEditHandler returns a handler that edits corosync.conf. The command takes between minArgs and
// maxArgs arguments.
func corosyncEditHandler(
	usage string, minArgs, maxArgs int, edit func(*ringconf.File, []string),
) func(context.Context, *shell, []string) error {
	return hostHandler(func(e *hostCommand, ctx context.Context, args []string) error {
		if len(args) < minArgs || len(args) > maxArgs {
			return errors.New("corosync: expected " + usage)
		}
		before, err := e.sh.readCorosyncConf()
		if err != nil {
			return err
		}
		f := ringconf.Edit(before)
		edit(f, args)
		after, err := f.Text()
		if err != nil {
			return fmt.Errorf("%w\ncorosync.conf was not changed", err)
		}
		return e.saveCorosyncConf(ctx, before, after)
	})
}

// saveCorosyncConf validates the edited text and writes it to this node's corosync.conf. It prints the warnings
// from the validation, except for warnings that also applied to the text before the edit.
func (e *hostCommand) saveCorosyncConf(ctx context.Context, before, after string) error {
	if after == before {
		return nil
	}
	now, err := conf.Read(ringconf.Path, []byte(after))
	if err != nil {
		return fmt.Errorf("%w\ncorosync.conf was not changed", err)
	}
	was, err := conf.Read(ringconf.Path, []byte(before))
	if refused := errors.Join(now.Introduced(was)...); refused != nil {
		return fmt.Errorf("%w\ncorosync.conf was not changed", refused)
	}
	for _, w := range now.Warnings {
		if err != nil || !slices.ContainsFunc(was.Warnings, func(old conf.Warning) bool { return old.Text == w.Text }) {
			e.sh.warn("%s", w)
		}
	}
	if err := e.WriteConf(ctx, e.Fleet.Self, after); err != nil {
		return err
	}
	e.sh.info("corosync.conf was changed on this node only; to apply the change, " +
		"run 'crm corosync push' and then 'crm corosync reload'")
	return nil
}

func (e *hostCommand) editRing(ctx context.Context, _ []string) error {
	before, err := e.sh.readCorosyncConf()
	if err != nil {
		return err
	}
	f, err := os.CreateTemp("", "corosync-*.conf")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }()
	_, err = f.WriteString(before)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	for {
		if err := e.sh.runEditor(ctx, f.Name()); err != nil {
			return err
		}
		after, err := os.ReadFile(f.Name())
		if err == nil {
			err = e.saveCorosyncConf(ctx, before, string(after))
		}
		if err == nil {
			return nil
		}
		e.sh.printError(err)
		if e.sh.force || e.askConfirmation("Edit again (answering no discards the changes)", false) != nil {
			return nil
		}
	}
}

func (e *hostCommand) pushRing(ctx context.Context, args []string) error {
	if _, err := conf.Load(e.sh.io.Paths.CorosyncConf()); err != nil {
		return fmt.Errorf("%w\nnothing was copied", err)
	}
	return e.copyFile(ctx, append([]string{ringconf.Path}, args...))
}

func (e *hostCommand) pullRing(ctx context.Context, args []string) error {
	if len(args) != 1 {
		return errors.New("corosync.pull: expected a node: pull NODE")
	}
	theirs, err := e.Fleet.ReadFile(ctx, args[0], ringconf.Path)
	if err != nil {
		return err
	}
	own, _ := e.sh.readCorosyncConf() // ignore the error, because this node may not have a corosync.conf yet
	return e.saveCorosyncConf(ctx, own, theirs)
}

func (e *hostCommand) ringStatus(ctx context.Context, args []string) error {
	switch strings.Join(args, " ") {
	case "", "ring":
		return e.sh.call("corosync-cfgtool", func(io *cli.IO) error { return corosync.ShowLinks(ctx, io) })
	case "quorum":
		return e.sh.call("corosync-quorumtool", func(io *cli.IO) error { return corosync.ShowQuorum(ctx, io) })
	case "qdevice":
		return e.sh.call("corosync-qdevice-tool", func(io *cli.IO) error { return corosync.ShowDevice(ctx, io) })
	case "qnetd":
		text, err := e.sh.readCorosyncConf()
		f := ringconf.Edit(text)
		host := f.Value("quorum.device.net.host")
		if host == "" {
			return errors.Join(err, errors.New("corosync.conf does not name an arbitration server "+
				"(quorum.device.net.host)"))
		}
		return e.runOnEach(ctx, []string{host}, "corosync-qnetd-tool", "-lv", "-c", f.Value("totem.cluster_name"))
	}
	return errors.New("corosync.status: expected ring, quorum, qdevice or qnetd")
}
