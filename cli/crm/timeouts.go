// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/cli/crm/grammar"
	"github.com/quorate/quorate/internal/value"
)

// usualTimeout is advised where an agent says nothing.
const usualTimeout = 20 * time.Second

// advised returns the timeout that an agent advises for an operation.
func advised(m *metadata.Agent, op *etree.Element) (time.Duration, bool) {
	if m == nil {
		return 0, false
	}
	for _, a := range m.Actions {
		if a.Name == document.Get(op, "name") && sameRole(a.Role, document.Get(op, "role")) && a.Timeout > 0 {
			return a.Timeout, true
		}
	}
	return 0, false
}

// sameRole compares roles, which have older names.
func sameRole(a, b string) bool {
	newer := map[string]string{"master": "promoted", "slave": "unpromoted"}
	for _, r := range []*string{&a, &b} {
		*r = strings.ToLower(*r)
		if n := newer[*r]; n != "" {
			*r = n
		}
	}
	return a == b
}

// checkTimeouts finds the timeouts that are shorter than advised.
func checkTimeouts(o grammar.Object, m *metadata.Agent) []string {
	var out []string
	for op := range document.All(o.Element, "op") {
		want, ok := advised(m, op)
		have, valid := value.Duration(document.Get(op, "timeout"))
		if ok && valid && have > 0 && have < want {
			out = append(out, fmt.Sprintf("%s: timeout %s for %s is smaller than the advised %s",
				o.ID, document.Get(op, "timeout"), document.Get(op, "name"), agents.Readable(want)))
		}
	}
	return out
}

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
			setTimeouts(conf, o, sh.book().about(ctx, a))
		}
	}
	return errors.Join(wrong...)
}

// setTimeouts gives the operations of a primitive the advised timeouts, and adds start and
// stop where they are missing.
func setTimeouts(conf *config.Config, o grammar.Object, m *metadata.Agent) {
	var have []string
	for op := range document.All(o.Element, "op") {
		have = append(have, document.Get(op, "name"))
		if t, ok := advised(m, op); ok {
			document.Set(op, "timeout", seconds(t))
		}
	}
	for _, name := range []string{"start", "stop"} {
		if slices.Contains(have, name) {
			continue
		}
		op := document.New("op", "name", name)
		t, ok := advised(m, op)
		if !ok {
			t = usualTimeout
		}
		document.Set(op, "timeout", seconds(t))
		document.Set(op, "interval", "0")
		conf.AddOperation(o, op)
	}
}

// seconds writes a time as configurations usually have it.
func seconds(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d/time.Millisecond)
}
