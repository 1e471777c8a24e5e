// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
)

// An error that the client receives over gRPC must still say whether the write took effect. If the daemon is
// unreachable, the error must say that the write was not sent.
func TestErrorFromClientSaysWhetherWriteTookEffect(t *testing.T) {
	c, stop := serve(t)
	away, err := Dial(filepath.Join(t.TempDir(), "none.sock"))
	if err != nil {
		t.Fatal(err)
	}
	defer away.Close()
	bump := cib.Request{Op: cib.OpBump}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	check := func(what string, c *Client, ctx context.Context, req cib.Request, want cib.Outcome, is error) { //nolint:revive // the cases differ in their context
		t.Helper()
		_, err := c.Do(ctx, req)
		if err == nil || cib.OutcomeOf(err) != want || is != nil && !errors.Is(err, is) {
			t.Errorf("%s: outcome %d, want %d: %v", what, cib.OutcomeOf(err), want, err)
		}
		if req.Op != cib.OpBump {
			return
		}
		err = c.SetAttr(ctx, cib.AttrUpdate{Node: "node1", Name: "x", Value: "1"})
		if err == nil || cib.OutcomeOf(err) != want || is != nil && !errors.Is(err, is) {
			t.Errorf("%s: outcome %d of an attribute, want %d: %v", what, cib.OutcomeOf(err), want, err)
		}
	}
	check("the schema refuses it", c, t.Context(), cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte("<x/>")}, cib.OutcomeRefused, nil)
	check("too large", c, t.Context(), cib.Request{Op: cib.OpCreate, Data: []byte(strings.Repeat("x", cib.MaxRequest+1))}, cib.OutcomeRefused, nil)
	check("nobody waits any longer", c, over, bump, cib.OutcomeLater, context.Canceled)
	check("no daemon", away, t.Context(), bump, cib.OutcomeLater, ipc.ErrUnavailable)
	stop()
	check("a daemon that ended", c, t.Context(), bump, cib.OutcomeLater, ipc.ErrUnavailable)
}
