// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

func interfaceSpeed() sensor {
	name := func(c *Call) string { return c.param("name", "ifspeed") }
	state := stateFileFunc("state", "resource-agents/ifspeed-%s")
	return sensor{state: state, dampen: "5s", attributeToDelete: name, prepare: func(c *Call) (measurement, error) {
		iface, weight := c.param("iface", ""), 1000
		a, err := c.parseAddress()
		if iface == "" && err != nil {
			return nil, errors.Join(errors.New("parameter iface is not set, and the interface cannot be derived from parameter ip"), err)
		}
		return func(context.Context) (map[string]string, error) {
			if iface == "" {
				link, _, err := a.findInterface()
				if err != nil { // an interface that is down has no routes
					c.log("%v", err)
					return map[string]string{name(c): "0"}, nil
				}
				iface = link.Attrs().Name
			}
			speed := sysfsNet{"/sys/class/net", strings.Fields(c.param("bridge_ports", "detect"))}.speed(iface)
			if c.boolParam("debug", false) {
				c.log("the speed of interface %s is %d Mbit/s", iface, speed)
			}
			return map[string]string{name(c): strconv.Itoa(speed * weight / 1000)}, nil
		}, c.parseIntParams(map[string]*int{"weight_base": &weight})
	}}
}

// sysfsNet reads from sysfs how bonds, bridges and VLANs are stacked on other network
// interfaces. That hierarchy has no cycles, so recursion over it always ends.
type sysfsNet struct {
	dir     string
	uplinks []string // uplink ports of a bridge; "detect" selects the ports that lead to the root bridge
}

// bondEfficiency is the assumed speed of a load-balancing bond, as a percentage of the
// combined speed of its ports.
const bondEfficiency = 80

// speed returns the speed of an interface in Mbit/s. For a bond, bridge or VLAN, it is
// derived from the underlying interfaces that are up.
func (t sysfsNet) speed(name string) int {
	read := func(file string) string { return readText(filepath.Join(t.dir, name, file)) }
	if read("carrier") != "1" {
		return 0
	}
	below, _ := filepath.Glob(filepath.Join(t.dir, name, "lower_*"))
	root, bond := read("bridge/root_id"), read("bonding/mode")
	if len(below) == 0 && root == "" {
		return t.ownSpeed(name)
	}
	sum, fastest := 0, 0
	for _, path := range below {
		port := strings.TrimPrefix(filepath.Base(path), "lower_")
		const forwarding = "3"
		uplink := slices.Contains(t.uplinks, port) ||
			slices.Contains(t.uplinks, "detect") && read("brif/"+port+"/designated_bridge") == root
		if root == "" || uplink && read("brif/"+port+"/state") == forwarding {
			n := t.speed(port)
			sum, fastest = sum+n, max(fastest, n)
		}
	}
	switch {
	case strings.HasPrefix(bond, "active-backup"):
		return t.speed(read("bonding/active_slave"))
	case strings.HasPrefix(bond, "broadcast"):
		return fastest
	case bond != "":
		return sum * bondEfficiency / 100
	}
	return sum
}

func (t sysfsNet) ownSpeed(name string) int {
	if n, err := strconv.Atoi(readText(filepath.Join(t.dir, name, "speed"))); err == nil && n > 0 {
		return n
	}
	rates, _ := filepath.Glob(filepath.Join(t.dir, name, "device/infiniband/*/ports/*/rate"))
	for _, file := range rates {
		var gigabits float64
		if _, err := fmt.Sscan(readText(file), &gigabits); err == nil {
			return int(gigabits * 1000)
		}
	}
	return 0
}
