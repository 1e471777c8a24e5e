// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbdtool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/clock"
)

const (
	short = "manage the shared disks that SBD uses to fence nodes"
	verbs = "create | dump | list | allocate NODE | message NODE MESSAGE | beside | await"
	// exitFailUnit is the exit code for a failure when this tool runs as the ExecCondition of a systemd unit. It
	// makes systemd mark the unit as failed. With exit code 1, systemd would just skip the unit.
	exitFailUnit = 255
)

type tool struct {
	*cli.IO
	devices                           []string
	watchdog, allocate, loop, msgwait uint16
	force                             bool
}

// Tools returns the "quorate sbd" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "sbd", Short: short, Dir: cli.NoLink, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		t, def := tool{IO: io}, sbd.DefaultTimeouts()
		cmd := &cobra.Command{
			Use: "sbd " + verbs, Short: short, Args: cobra.ArbitraryArgs,
			RunE: func(_ *cobra.Command, words []string) error {
				return t.run(ctx, words)
			},
		}
		fs := cmd.Flags()
		fs.StringArrayVarP(&t.devices, "device", "d", nil,
			"use the disk at this `path` instead of SBD_DEVICE; may be given up to three times")
		fs.Uint16VarP(&t.watchdog, "watchdog", "1", uint16(def.Watchdog.Seconds()),
			"for the create command, the number of `seconds` after which the watchdog resets a node")
		fs.Uint16VarP(&t.allocate, "allocate", "2", uint16(def.Allocate.Seconds()),
			"for the create command, the number of `seconds` before a node's claim to a slot takes effect")
		fs.Uint16VarP(&t.loop, "loop", "3", uint16(def.Loop.Seconds()),
			"for the create command, the maximum number of `seconds` between two reads of a node's slot")
		fs.Uint16VarP(&t.msgwait, "msgwait", "4", 0, "for the create command, "+
			"the number of `seconds` after a poison pill until a node is considered fenced (default: twice the watchdog timeout)")
		fs.BoolVar(&t.force, "force", false, "let the create command overwrite a disk that is not empty")
		return cli.Execute(ctx, io, cmd, args)
	}}}
}

func (t *tool) run(ctx context.Context, words []string) error {
	counts := map[string]int{"create": 1, "dump": 1, "list": 1, "allocate": 2, "message": 3, "beside": 1, "await": 1}
	if len(words) == 0 || counts[words[0]] != len(words) {
		return exit.Errorf(exit.Usage, "sbd: expected %s", verbs)
	}
	if err := cibsource.RequireCluster(t.IO); err != nil && slices.Contains([]string{"create", "allocate", "message"}, words[0]) {
		return err
	}
	if words[0] == "beside" {
		return t.checkCoexistence()
	}
	s, err := disks.Configured(t.Paths, sbd.SplitDevices(strings.Join(t.devices, ";")))
	if words[0] == "await" && s.Node != "" && len(s.Devices) == 0 {
		t.Printf("no need to wait for fencing: sbd has no disks\n")
		return nil
	}
	if err != nil {
		return exit.Errorf(exit.Config, "%v", err)
	}
	if len(words) > 1 && words[1] == "LOCAL" {
		words[1] = s.Node
	}
	switch words[0] {
	case "create":
		return forEachDevice(s.Devices, func(path string) error { return t.create(ctx, path) })
	case "allocate":
		return forEachDevice(s.Devices, func(path string) error { return disks.Allocate(ctx, clock.Runtime(), path, words[1]) })
	case "await":
		t.Printf("%s\n", awaitFencing(ctx, s))
		return nil
	case "dump":
		return show(ctx, s.Devices, t.dump)
	case "list":
		return show(ctx, s.Devices, t.list)
	}
	m, ok := sbd.ParseMessage(words[2])
	if !ok || m == sbd.Exit {
		return exit.Errorf(exit.Usage, "sbd: the message must be test, reset, off, crashdump or clear, not %s", words[2])
	}
	return disks.Send(ctx, clock.Runtime(), s, words[1], m)
}

func forEachDevice(devices []string, do func(path string) error) error {
	faults := make([]error, len(devices))
	for i, path := range devices {
		faults[i] = do(path)
	}
	return failure(devices, faults)
}

func show(ctx context.Context, devices []string, one func(path string, table sbd.Table)) error {
	tables, faults := disks.Tables(ctx, clock.Runtime(), devices)
	for i, path := range devices {
		if faults[i] == nil {
			one(path, tables[i])
			faults[i] = tables[i].Header.Check()
		}
	}
	return failure(devices, faults)
}

func failure(devices []string, faults []error) error {
	if err := sbd.Describe(devices, faults); err != nil {
		return exit.Errorf(exit.Error, "%v", err)
	}
	return nil
}

func (t *tool) create(ctx context.Context, path string) error {
	seconds := func(n uint16) time.Duration { return time.Duration(n) * time.Second }
	timeouts := sbd.Timeouts{
		Watchdog: seconds(t.watchdog),
		Allocate: seconds(t.allocate),
		Loop:     seconds(t.loop),
		MsgWait:  cmp.Or(seconds(t.msgwait), 2*seconds(t.watchdog)),
	}
	isDisruptive := t.force && isUsedWithOtherTimeouts(ctx, path, timeouts)
	if err := disks.Create(path, timeouts, t.force); err != nil {
		return err
	}
	t.Printf("%s has %d empty slots\n", path, sbd.MaxSlots)
	if isDisruptive {
		t.Errorf("warning: the timeouts of %s have changed, so a running node cannot use the disk until its "+
			"cluster stack restarts. With two_node or no-quorum-policy=ignore, that node is reset when a peer "+
			"stops. If a running cluster has one of these settings, restore the old timeouts now, "+
			"and stop the cluster on all nodes before you change the timeouts again.\n", path)
	}
	return nil
}

// isUsedWithOtherTimeouts reports whether a disk is already in use and its timeouts differ from the given ones. A disk
// is in use if it has at least one allocated slot.
func isUsedWithOtherTimeouts(ctx context.Context, path string, timeouts sbd.Timeouts) bool {
	tables, faults := disks.Tables(ctx, clock.Runtime(), []string{path})
	return faults[0] == nil && tables[0].Header.Timeouts != timeouts &&
		slices.ContainsFunc(tables[0].Slots, func(s sbd.Slot) bool { return s.Used })
}

func (t *tool) dump(path string, table sbd.Table) {
	h := table.Header
	row := func(name string, value any) { t.Printf("%-19s: %v\n", name, value) }
	t.Printf("==Dumping header on disk %s\n", path)
	row("Header version", fmt.Sprint("2.", h.Minor))
	if h.Minor > 0 {
		row("UUID", uuid.UUID(h.UUID).String())
	}
	row("Number of slots", h.Slots)
	row("Sector size", h.SectorSize)
	row("Timeout (watchdog)", h.Watchdog.Seconds())
	row("Timeout (allocate)", h.Allocate.Seconds())
	row("Timeout (loop)", h.Loop.Seconds())
	row("Timeout (msgwait)", h.MsgWait.Seconds())
	t.Printf("==Header on disk %s is dumped\n", path)
}

func (t *tool) list(_ string, table sbd.Table) {
	for i, s := range table.Slots {
		if s.Used {
			t.Printf("%d\t%s\t%s\t%s\n", i, s.Node, s.Message, s.From)
		}
	}
}

// checkCoexistence implements the ExecCondition of sbd.service. It decides whether sbd
// may run alongside Quorate.
func (t *tool) checkCoexistence() error {
	its, err1 := disks.Theirs(t.Paths)
	ours, err2 := disks.Ours(t.Paths)
	if err := errors.Join(err1, err2); err != nil {
		return exit.Errorf(exitFailUnit, "%v", err)
	}
	// If sbd's settings file lists no disks, use SBD_DEVICE from the environment. A systemd drop-in file might
	// have set that variable.
	if devices := t.Env("SBD_DEVICE"); devices != "" && len(its.Devices()) == 0 {
		its = sbd.Variables{"SBD_DEVICE": devices}
	}
	runs, remarks := sbd.Beside(its, ours)
	for _, line := range remarks {
		t.Printf("%s\n", line)
	}
	if !runs {
		return exit.Errorf(exit.Error, "")
	}
	return nil
}
