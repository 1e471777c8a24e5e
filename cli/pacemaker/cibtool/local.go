// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"os"
	"strings"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/messaging/client"
)

// attributeNode resolves a node name from the command line. It returns "" for the local node.
//
// The names "", "auto" and "localhost" normally mean the local node. If a resource agent calls the tool, these
// names mean the node on which the agent's resource runs, as given in the agent's environment variables. If that
// resource is in a bundle and has container-attribute-target=host, these names mean the node that hosts the
// bundle's container.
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

// localNode returns the name of the default node. If a resource agent calls the tool, the
// default is the node that the agent acts for. Otherwise the default is the local node's
// name in the cluster, with the host name as a fallback.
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
