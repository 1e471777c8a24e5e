// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsecret

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/messaging/client"
)

const (
	// nodeTimeout limits the time spent on one node.
	nodeTimeout = time.Minute
	// maxUpdate is the maximum size of a received update.
	maxUpdate = 64 << 20
)

// An update is a message from one node to another that lists changes to the secrets.
type update struct {
	Set  []item       `json:"set,omitempty"`
	Gone []secret.Key `json:"gone,omitempty"`
	// Whole is true if the Set field lists all of the sender's secrets. The receiver must then delete every secret
	// that is not listed.
	Whole bool `json:"whole,omitempty"`
}

type item struct {
	secret.Key
	Value string `json:"value"`
}

// receiveUpdate applies an update that another node sends on standard input.
func (c *invocation) receiveUpdate() error {
	var p update
	if err := json.NewDecoder(io.LimitReader(c.io.Stdin, maxUpdate)).Decode(&p); err != nil {
		return exit.Errorf(exit.DataErr, "cibsecret: the data received from the other node is invalid: %w", err)
	}
	if p.Whole {
		have, err := c.store.Keys()
		if err != nil {
			return exit.Errorf(exit.OSFile, "cibsecret: %w", err)
		}
		for _, k := range have {
			if !slices.ContainsFunc(p.Set, func(i item) bool { return i.Key == k }) {
				p.Gone = append(p.Gone, k)
			}
		}
	}
	var errs []error
	for _, i := range p.Set {
		errs = append(errs, c.store.Set(i.Key, i.Value))
	}
	for _, k := range p.Gone {
		errs = append(errs, c.store.Remove(k))
	}
	if err := errors.Join(errs...); err != nil {
		return exit.Errorf(exit.CantCreat, "cibsecret: %w", err)
	}
	return nil
}

// sync copies this node's secrets to all other nodes. The other nodes also delete every secret that this node does
// not have.
func (c *invocation) sync(ctx context.Context) error {
	if err := cibsource.RequireCluster(c.io); err != nil {
		return err
	}
	keys, err := c.store.Keys()
	if err != nil {
		return exit.Errorf(exit.OSFile, "ERROR: %w", err)
	}
	p := update{Whole: true}
	for _, k := range keys {
		value, err := c.store.Get(k)
		if err != nil {
			return exit.Errorf(exit.Digest, "ERROR: secret %s of resource %s is damaged on this node, so nothing was copied: %w",
				k.Param, k.Resource, err)
		}
		p.Set = append(p.Set, item{k, value})
	}
	c.broadcast(ctx, p)
	return nil
}

// broadcast sends an update to all other nodes, and warns about each node that did not get it.
func (c *invocation) broadcast(ctx context.Context, p update) {
	text, err := json.Marshal(p)
	if err != nil {
		c.io.Printf("ERROR: %v\n", err)
		return
	}
	peers := c.peers(ctx)
	if len(peers) == 0 {
		c.io.Printf("INFO: no other nodes live\n")
		return
	}
	c.io.Printf("INFO: syncing %s to %s ...\n", c.store, strings.Join(peers, " "))
	errs := make([]error, len(peers))
	var wait sync.WaitGroup
	for i, node := range peers {
		wait.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
			defer cancel()
			errs[i] = c.shell.Run(ctx, node, bytes.NewReader(text), io.Discard, "cibsecret", "--receive")
		})
	}
	wait.Wait()
	for _, err := range errs {
		if err != nil {
			c.io.Printf("WARNING: %v\nWARNING: you'll need to update it using \"cibsecret sync\" later\n", err)
		}
	}
}

// peers returns the other cluster nodes in the configuration.
func (c *invocation) peers(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	own := ""
	if bus, err := client.Dial(c.io.Socket("messagingd")); err == nil {
		if st, err := bus.Status(ctx); err == nil {
			own = st.Name
		}
		_ = bus.Close()
	}
	root, err := cibsource.Load(ctx, c.io)
	if err != nil {
		return nil
	}
	var list []string
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if name := document.Get(n, "uname"); name != "" && name != own && document.Get(n, "type") != "remote" {
			list = append(list, name)
		}
	}
	return list
}
