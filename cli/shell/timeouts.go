// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
)

// defaultTimeout is the operation timeout to use if the agent does not advise one.
const defaultTimeout = 20 * time.Second

func defaultTimeouts(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return errors.New("default-timeouts: expected the ids of primitives")
	}
	conf := sh.session.conf
	var wrong []error
	for _, id := range args {
		o, ok := conf.Find(id)
		switch {
		case !ok:
			wrong = append(wrong, conf.Missing(id))
		case o.Kind.Name != "primitive":
			wrong = append(wrong, fmt.Errorf("%s is not a primitive", id))
		default:
			a, _ := agentOf(conf, o.Element)
			setTimeouts(conf, o, sh.cachedAgents().metadataOf(ctx, a))
		}
	}
	sh.printNotes()
	return errors.Join(wrong...)
}

// setTimeouts sets the timeouts of a primitive's operations to the values that the agent advises. If the primitive
// does not define its own start or stop operation, setTimeouts adds one. The primitive might already inherit that
// operation, for example from a template. In that case, the added operation is a copy of the inherited operation
// with a new timeout.
func setTimeouts(conf *config.Config, o grammar.Object, m *metadata.Agent) {
	var have []string
	for op := range document.All(o.Element, "op") {
		have = append(have, document.Get(op, "name"))
		if t, ok := check.AdvisedTimeout(m, op); ok {
			document.Set(op, "timeout", formatDuration(t))
		}
	}
	for _, name := range []string{"start", "stop"} {
		if slices.Contains(have, name) {
			continue
		}
		op := document.New("op", "name", name)
		t, ok := check.AdvisedTimeout(m, op)
		if !ok {
			if slices.ContainsFunc(conf.Operations(o.Element), func(e *etree.Element) bool { return document.Get(e, "name") == name }) {
				// The agent advises no timeout. Keep the operation's existing or inherited timeout instead of guessing
				// one.
				continue
			}
			t = defaultTimeout
		}
		document.Set(op, "timeout", formatDuration(t))
		document.Set(op, "interval", "0")
		conf.AddOperation(o, op)
	}
}

// formatDuration formats a duration in whole seconds if possible, and in milliseconds otherwise.
func formatDuration(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d/time.Millisecond)
}
