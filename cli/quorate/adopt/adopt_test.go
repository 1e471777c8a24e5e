// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cli"
)

const (
	attribute = `<nvpair id="a" name="ready" value="1"/>`
	ticket    = `<ticket_state id="site" granted="true"/>`
	managed   = `name="maintenance-mode" value="false"`
	frozen    = `name="maintenance-mode" value="true"`
	running   = `rc-code="0"`
	sample    = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/><nvpair id="m" ` + managed + `/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="t">` + attribute + `</instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="web_last_0" operation="monitor" call-id="1" ` + running + ` op-status="0" interval="0" transition-key="1:1:7:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource></lrm_resources></lrm></node_state><tickets>` + ticket + `</tickets></status></cib>`
)

// A machine is a fake one-node cluster. Stopping it erases the status section of its CIB.
type machine struct {
	stack, cib, record string
	stopped            bool
	failAt             string // the subcommand of the script node.sh that fails on its first run
	staleDisk, dies    bool
	verbs              []string
}

func (m *machine) edit(from, to string) { m.cib = strings.Replace(m.cib, from, to, 1) }

func (m *machine) Output(_ context.Context, _ string, argv ...string) (string, error) {
	switch line := strings.Join(argv, " "); {
	case argv[0] == "sh":
		return m.verb(argv[4], argv[6])
	case argv[0] == "rm":
		m.record = ""
	case line == "cibadmin --query":
		return m.cib, nil
	case strings.Contains(line, ticket):
		m.edit("<tickets>", "<tickets>"+ticket)
	case line == "attrd_updater --node=n1 --name=ready --update=1":
		m.edit(`id="t">`, `id="t">`+attribute)
	case slices.Equal(argv, maintenanceCommand("true")):
		m.edit(managed, frozen)
	case slices.Equal(argv, maintenanceCommand("false")):
		m.edit(frozen, managed)
	}
	return "", nil
}

func (m *machine) verb(verb, to string) (string, error) {
	m.verbs = append(m.verbs, verb)
	switch verb {
	case m.failAt:
		m.failAt = ""
		return "", errors.New("connection lost")
	case "look":
		if m.stopped {
			return "stack " + m.stack, nil
		}
		return "runs\nstack " + m.stack, nil
	case "stop-manager":
		m.stopped = true
		m.edit(attribute, "")
		m.edit(ticket, "")
		if m.dies || strings.Contains(m.cib, managed) {
			m.edit(running, `rc-code="7"`)
		}
	case "switch":
		m.stack = to
	case "start":
		m.stopped = false
	}
	return "", nil
}

func (m *machine) ReadFile(_ context.Context, _, path string) (string, error) {
	switch {
	case path == cibFile && m.staleDisk:
		return sample, nil
	case path == cibFile:
		return m.cib, nil
	case m.record == "":
		return "", fs.ErrNotExist
	}
	return m.record, nil
}

func (m *machine) WriteFile(_ context.Context, _, _, text string, _ fs.FileMode) error {
	m.record = text
	return nil
}

func (m *machine) adopt(t *testing.T, from, to string) (said string, err error) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		j := &job{fleet: m, from: from, to: to, device: deviceNone, nodes: []string{"n1"}, chosen: []string{"n1"}}
		err = options{yes: true}.execute(t.Context(), &cli.IO{Stdout: &out}, j)
		said = out.String()
	})
	return said, err
}

func TestFailedMigrationCanBeContinuedOrReversed(t *testing.T) {
	for _, verb := range []string{"prepare", "stop-ring", "switch", "start"} {
		for from, to := range map[string]string{stackPacemaker: stackQuorate, stackQuorate: stackPacemaker} {
			m := &machine{stack: stackPacemaker, cib: sample, failAt: verb}
			if said, err := m.adopt(t, stackPacemaker, stackQuorate); err == nil || m.failAt != "" {
				t.Fatalf("%s fails: %v\n%s", verb, err, said)
			}
			if said, err := m.adopt(t, from, to); err != nil || m.stack != to || m.stopped || m.cib != sample || m.record != "" {
				t.Errorf("to %s after %s: %v\n%s%+v", to, verb, err, said, m)
			}
		}
	}
}

// This test checks that maintenance mode stays on after a migration in two cases. In the first case, a service was
// running before the migration, but the new cluster stack's probe finds it stopped. In the second case, maintenance
// mode was already on before the migration.
func TestMigrationKeepsMaintenanceModeWhenNeeded(t *testing.T) {
	m := &machine{stack: stackPacemaker, cib: sample, dies: true}
	if _, err := m.adopt(t, stackPacemaker, stackQuorate); !errors.Is(err, errMaintenanceKept) || !strings.Contains(m.cib, frozen) {
		t.Errorf("when the probes miss a service: got error %v, want errMaintenanceKept with maintenance mode on\n%s", err, m.cib)
	}
	m = &machine{stack: stackPacemaker, cib: strings.Replace(sample, managed, frozen, 1)}
	if _, err := m.adopt(t, stackPacemaker, stackQuorate); err != nil || !strings.Contains(m.cib, frozen) {
		t.Errorf("when maintenance mode was already on: got error %v, want it to stay on\n%s", err, m.cib)
	}
}

func TestMigrationSavesMaintenanceModeBeforeStoppingDaemons(t *testing.T) {
	m := &machine{stack: stackPacemaker, cib: sample, staleDisk: true}
	if _, err := m.adopt(t, stackPacemaker, stackQuorate); err == nil || slices.Contains(m.verbs, "stop-manager") {
		t.Errorf("%v after %v", err, m.verbs)
	}
}

func TestBlockedMigrationLeavesClusterUnchanged(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"Dummy", "controld", "these resources must stop: web"},
		{`granted="true"`, `granted="true" expires="1"`, "ticket site might expire"},
		{managed, `name="no-quorum-policy" value="suicide"`, "could reset"},
		{running, `rc-code="7"`, "has pending actions"},
		{`in_ccm="true"`, `in_ccm="false"`, "n1 is not online"},
	} {
		m := &machine{stack: stackPacemaker, cib: strings.ReplaceAll(sample, c.from, c.to)}
		if said, err := m.adopt(t, stackPacemaker, stackQuorate); err == nil || !strings.Contains(said, c.want) || slices.Contains(m.verbs, "prepare") {
			t.Errorf("%s: %v after %v\n%s", c.to, err, m.verbs, said)
		}
	}
}
