// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	osexec "os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// A color is a node's health as node-health-strategy interprets it. Larger values are
// worse.
type color int

const (
	green color = iota
	yellow
	red
)

func (c color) String() string { return [...]string{"green", "yellow", "red"}[c] }

func colorOf(isYellow, isRed bool) color {
	switch {
	case isRed:
		return red
	case isYellow:
		return yellow
	}
	return green
}

// parseIntParams parses the agent's integer parameters into the given variables. A variable
// keeps its value if its parameter is not set.
func (c *Call) parseIntParams(into map[string]*int) (err error) {
	for name, n := range into {
		if *n, err = strconv.Atoi(c.param(name, strconv.Itoa(*n))); err != nil {
			return fmt.Errorf("parameter %s: %q is not a whole number", name, c.param(name, ""))
		}
	}
	return nil
}

// A cpuShare holds the percentages of CPU time between two readings.
type cpuShare struct{ idle, ioWait int }

const cpuSample = time.Second

func cpuHealth() sensor {
	state := stateFileFunc("state", "HealthCPU-%s.state")
	return sensor{state: state, dampen: "30s", prepare: func(c *Call) (measurement, error) {
		warn, fail := 50, 10
		return func(ctx context.Context) (map[string]string, error) {
			cpu, err := measureCPU(ctx)
			return map[string]string{"#health-cpu": colorOf(cpu.idle < warn, cpu.idle < fail).String()}, err
		}, c.parseIntParams(map[string]*int{"yellow_limit": &warn, "red_limit": &fail})
	}}
}

func ioWaitHealth() sensor {
	state := stateFileFunc("state", "HealthIoWait-%s.state")
	return sensor{state: state, dampen: "5s", prepare: func(c *Call) (measurement, error) {
		warn, fail := 10, 15
		return func(ctx context.Context) (map[string]string, error) {
			cpu, err := measureCPU(ctx)
			return map[string]string{"#health-iowait": colorOf(cpu.ioWait > warn, cpu.ioWait > fail).String()}, err
		}, c.parseIntParams(map[string]*int{"yellow_limit": &warn, "red_limit": &fail})
	}}
}

func measureCPU(ctx context.Context) (cpuShare, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return cpuShare{}, err
	}
	before, err := proc.Stat()
	if err != nil {
		return cpuShare{}, err
	}
	select {
	case <-time.After(cpuSample):
	case <-ctx.Done():
		return cpuShare{}, ctx.Err()
	}
	after, err := proc.Stat()
	if err != nil {
		return cpuShare{}, err
	}
	return shareBetween(before.CPUTotal, after.CPUTotal)
}

func shareBetween(a, b procfs.CPUStat) (cpuShare, error) {
	// The time of guests is already counted in User and Nice.
	busy := func(s procfs.CPUStat) float64 { return s.User + s.Nice + s.System + s.IRQ + s.SoftIRQ + s.Steal }
	idle, ioWait := max(0, b.Idle-a.Idle), max(0, b.Iowait-a.Iowait) // the kernel's iowait counter can decrease
	total := max(0, busy(b)-busy(a)) + idle + ioWait
	if total == 0 {
		return cpuShare{}, errors.New("cannot measure CPU usage, because the counters in /proc/stat did not advance between two readings")
	}
	return cpuShare{idle: int(math.Round(100 * idle / total)), ioWait: int(math.Round(100 * ioWait / total))}, nil
}

const smartAttribute = "#health-smart"

type smartCheck struct {
	program           string
	drives, types     []string
	low, high, margin int // °C
}

func smartHealth() sensor {
	return sensor{
		state:             stateFileFunc("state", "HealthSMART-%s.state"),
		dampen:            "5s",
		attributeToDelete: func(*Call) string { return smartAttribute },
		prepare: func(c *Call) (measurement, error) {
			s := &smartCheck{
				program: c.param("smartctl", "/usr/sbin/smartctl"), high: 60, margin: 5,
				drives: strings.Fields(c.param("drives", "/dev/sda")), types: strings.Fields(c.param("devices", "")),
			}
			if len(s.types) > 0 && len(s.types) != len(s.drives) {
				return nil, fmt.Errorf("the \"devices\" parameter lists %d device types, but there are %d drives",
					len(s.types), len(s.drives))
			}
			return s.measure, c.parseIntParams(map[string]*int{
				"temp_lower_limit": &s.low,
				"temp_upper_limit": &s.high,
				"temp_warning":     &s.margin,
			})
		},
	}
}

func (s *smartCheck) measure(ctx context.Context) (map[string]string, error) {
	worst := green
	for i, drive := range s.drives {
		args := []string{"--json", "--health", "--attributes"}
		if len(s.types) > 0 {
			args = append(args, "--device="+s.types[i])
		}
		// Ignore the exit code: it is a bit mask that also reports past errors of a
		// healthy drive.
		out, err := osexec.CommandContext(ctx, s.program, append(args, "--", drive)...).Output()
		if _, ran := errors.AsType[*osexec.ExitError](err); err != nil && !ran {
			return nil, fmt.Errorf("%w: install smartmontools", err)
		}
		var report struct {
			Status      *struct{ Passed bool } `json:"smart_status"`
			Temperature struct{ Current *int }
		}
		if json.Unmarshal(out, &report) != nil || report.Status == nil {
			return nil, fmt.Errorf("%s reports no health status: try smartctl --json --health %[1]s", drive)
		}
		worst = max(worst, colorOf(false, !report.Status.Passed))
		if t := report.Temperature.Current; t != nil {
			worst = max(worst, colorOf(*t < s.low+s.margin || *t > s.high-s.margin, *t < s.low || *t > s.high))
		}
	}
	return map[string]string{smartAttribute: worst.String()}, nil
}
