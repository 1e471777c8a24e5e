// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// labActions returns the actions of fence_quorate_lab, which asks a test lab's fencing
// service to power a node off or on. The agent's metadata describes the protocol.
func labActions() map[string]action {
	return map[string]action{
		"on": labPower, "off": labPower, "reboot": labPower, "status": labStatus,
		"list": labList, "list-status": labList, "monitor": labMonitor, "validate-all": labValidate,
	}
}

const (
	// labDefaultTimeout is the timeout of a request if the timeout parameter is not set.
	labDefaultTimeout = 30 * time.Second
	// maxLabAnswer is the maximum size of a response in bytes.
	maxLabAnswer = 1 << 20
)

// labBase returns the base URL of the fencing service.
func (c *Call) labBase() (string, error) {
	ip := c.param("ip", c.param("ipaddr", ""))
	if ip == "" {
		return "", errors.New("parameter ip is not set: give the address of the fencing service")
	}
	return "http://" + net.JoinHostPort(ip, c.param("ipport", "8888")), nil
}

// labRequest sends one request and returns the body of a successful response.
func (c *Call) labRequest(ctx context.Context, method, verb string, withNode bool) (string, error) {
	base, err := c.labBase()
	if err != nil {
		return "", err
	}
	u := base + "/" + verb
	if withNode {
		node := c.fenceTarget()
		if node == "" {
			return "", errors.New("parameter plug is not set: give the name of the node to fence")
		}
		u += "?node=" + url.QueryEscape(node)
	}
	timeout, ok := c.durationParam("timeout", labDefaultTimeout)
	if !ok || timeout == 0 {
		timeout = labDefaultTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, u, nil)
	if err != nil {
		return "", err
	}
	// Ignore proxy settings in the environment, because the service is on the local
	// network.
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxLabAnswer))
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(string(body))
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the fencing service returned %s: %s", resp.Status, text)
	}
	return text, nil
}

func labPower(ctx context.Context, c *Call) agents.ExitCode {
	if _, err := c.labRequest(ctx, http.MethodPost, c.action, true); err != nil {
		return c.fenceFail(err)
	}
	return agents.OK
}

// labStatus asks the fencing service for a node's power state. It returns exit code 0 if the node
// is on, and 2 if the node is off.
func labStatus(ctx context.Context, c *Call) agents.ExitCode {
	text, err := c.labRequest(ctx, http.MethodGet, "status", true)
	switch {
	case err != nil:
		return c.fenceFail(err)
	case text == "off":
		return agents.InvalidParam
	case text == "on":
		return agents.OK
	}
	return c.fenceFail(fmt.Errorf("the fencing service returned %q instead of on or off", text))
}

func labList(ctx context.Context, c *Call) agents.ExitCode {
	text, err := c.labRequest(ctx, http.MethodGet, "list", false)
	if err != nil {
		return c.fenceFail(err)
	}
	for node := range strings.FieldsSeq(text) {
		fmt.Fprintf(c.Stdout, "%s,\n", node)
	}
	return agents.OK
}

func labMonitor(ctx context.Context, c *Call) agents.ExitCode {
	if _, err := c.labRequest(ctx, http.MethodGet, "list", false); err != nil {
		return c.fenceFail(err)
	}
	return agents.OK
}

func labValidate(_ context.Context, c *Call) agents.ExitCode {
	if _, err := c.labBase(); err != nil {
		return c.fenceFail(err)
	}
	return agents.OK
}
