// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"cmp"
	"context"
	"strings"

	"github.com/quorate/quorate/agents"
)

// attributeActions returns the actions of the resource agent named "attribute". The agent
// sets a node attribute that shows whether the resource is running, so that rules can
// depend on that state.
func attributeActions() map[string]action {
	return map[string]action{
		"start": attributeStart, "stop": attributeStop, "monitor": attributeMonitor, "validate-all": attributeValidate,
		"reload": attributeStart, "migrate_to": attributeStop, "migrate_from": attributeStart,
	}
}

type attributeParams struct{ state, name, active, inactive string }

func (c *Call) parseAttributeParams() attributeParams {
	return attributeParams{
		state: stateFileFunc("state", "opa-%s.state")(c), name: c.param("name", "opa-"+c.instance()),
		active: c.param("active_value", "1"), inactive: c.param("inactive_value", "0"),
	}
}

func attributeValidate(_ context.Context, c *Call) agents.ExitCode {
	if m := c.parseAttributeParams(); m.active == m.inactive {
		return c.fail(agents.NotConfigured, "parameters active_value and inactive_value must differ, but both are %q", m.active)
	}
	return agents.OK
}

func attributeStart(ctx context.Context, c *Call) agents.ExitCode {
	if rc := attributeValidate(ctx, c); rc != agents.OK {
		return rc
	}
	m := c.parseAttributeParams()
	if err := writeFile(m.state, nil); err != nil {
		return c.fail(agents.GenericError, "cannot write the state file: %v", err)
	}
	return c.setStateAttribute(ctx, m.active)
}

func attributeStop(ctx context.Context, c *Call) agents.ExitCode {
	m := c.parseAttributeParams()
	return cmp.Or(c.removeStateFile(m.state), c.setStateAttribute(ctx, m.inactive))
}

func (c *Call) setStateAttribute(ctx context.Context, value string) agents.ExitCode {
	if _, err := c.attrdUpdater(ctx, "-n", c.parseAttributeParams().name, "-U", value); err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	return agents.OK
}

func attributeMonitor(ctx context.Context, c *Call) agents.ExitCode {
	m := c.parseAttributeParams()
	started, rc := c.stateFileExists(m.state)
	out, _ := c.attrdUpdater(ctx, "-n", m.name, "-Q") // fails if the attribute is not set
	_, value, _ := strings.Cut(strings.TrimSuffix(out, `"`), ` value="`)
	switch {
	case rc != agents.OK, started && value == m.active:
		return rc
	case started && value == "" && c.isProbe():
		// The resource stayed active during a cluster restart, but the restart erased the node
		// attribute. Set the attribute again.
		return c.setStateAttribute(ctx, m.active)
	case !started && (value == "" || value == m.inactive):
		return agents.NotRunning
	}
	return c.fail(agents.GenericError, "node attribute %s has the value %q, which does not match the state of the resource",
		m.name, value)
}
