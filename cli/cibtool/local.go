// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/messaging/client"
)

// attributeNode returns the node whose attributes are meant by a name that a tool was
// given. Where that is none, auto or localhost, it is the node that a resource agent runs
// for, or the host of its bundle where the bundle's attributes are to be there; "" is
// this node.
func attributeNode(io *cli.IO, given string) string {
	switch strings.ToLower(given) {
	case "", "auto", "localhost":
	default:
		return given
	}
	const meta = "OCF_RESKEY_CRM_meta_"
	if host := io.Env(meta + "physical_host"); host != "" && strings.EqualFold(io.Env(meta+"container_attribute_target"), "host") {
		return host
	}
	return io.Env(meta + "on_node")
}

// localNode gives the name of the node that a tool means where none is given:
// the one on whose behalf a resource agent runs, else this one, by its name in
// the cluster, else by its host name.
func localNode(ctx context.Context, io *cli.IO) string {
	if host := attributeNode(io, ""); host != "" {
		return host
	}
	if cibsource.File(io) == "" {
		if hold, err := os.ReadFile(io.Paths.RemoteHold()); err == nil {
			name, _, _ := strings.Cut(string(hold), "\n")
			return name
		}
		if bus, err := client.Dial(io.Socket("messagingd")); err == nil {
			defer func() { _ = bus.Close() }()
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			if st, err := bus.Status(ctx); err == nil && st.Name != "" {
				return st.Name
			}
		}
	}
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	return host
}
