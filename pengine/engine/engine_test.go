// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/sched"
)

// empty is a CIB without nodes or resources.
const empty = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>` +
	`<crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>`

func start(t *testing.T, dir string) (*Engine, *bytes.Buffer) {
	t.Helper()
	var log bytes.Buffer
	e, err := New(Config{Dir: dir, Clock: clock.Runtime(), Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	return e, &log
}

func TestComputeArchivesInput(t *testing.T) {
	dir := t.TempDir()
	e, _ := start(t, dir)
	if trial, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(empty), Trial: true}); err != nil || trial.InputFile != "" {
		t.Errorf("a what-if input was archived as %q: %v", trial.InputFile, err)
	}
	reply, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(empty), Reference: "first"})
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil { // inputs are written asynchronously
		t.Fatal(err)
	}
	if filepath.Dir(reply.InputFile) != dir {
		t.Errorf("input archived as %q, want a file in %s", reply.InputFile, dir)
	}
	if st, err := os.Stat(reply.InputFile); err != nil || st.Size() == 0 {
		t.Errorf("input file: %v", err)
	}
	if !bytes.Contains(reply.Graph, []byte("<transition_graph")) {
		t.Errorf("graph is %s", reply.Graph)
	}
}

func TestInputWithoutActionsIsNotArchived(t *testing.T) {
	dir := t.TempDir()
	e, _ := start(t, dir)
	healthy := strings.Replace(empty, "<crm_config/>",
		`<crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`, 1)
	reply, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(healthy), Reference: "idle"})
	if err = errors.Join(err, e.Close()); err != nil {
		t.Fatal(err)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "*")); reply.Actions != 0 || reply.InputFile != "" || len(files) > 0 {
		t.Errorf("%d actions, kept as %q: %v", reply.Actions, reply.InputFile, files)
	}
}

func TestInvalidCIBReturnsErrBadInput(t *testing.T) {
	e, _ := start(t, "")
	if _, err := e.Compute(t.Context(), pengine.Request{CIB: []byte("<cib")}); !errors.Is(err, pengine.ErrBadInput) {
		t.Errorf("error is %v", err)
	}
}

func TestComputeStopsWhenContextIsCanceled(t *testing.T) {
	dir := t.TempDir()
	e, _ := start(t, dir)
	ctx, cancel := context.WithCancel(t.Context())
	decide := e.decide
	stages := 0
	e.decide = func(in sched.Input) (*sched.Result, error) {
		asked := in.Canceled
		in.Canceled = func() error {
			stages++
			if stages == 3 {
				cancel()
			}
			return asked()
		}
		return decide(in)
	}
	_, err := e.Compute(ctx, pengine.Request{CIB: []byte(empty), Reference: "late"})
	if !errors.Is(err, context.Canceled) || errors.Is(err, pengine.ErrBadInput) || stages != 3 {
		t.Errorf("after %d stages: %v", stages, err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "*")); len(files) > 0 {
		t.Errorf("kept %v", files)
	}
}

func TestSchedulerPanicBecomesError(t *testing.T) {
	e, log := start(t, "")
	e.decide = func(sched.Input) (*sched.Result, error) { panic("index out of range") }
	_, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(empty), Reference: "broken"})
	if err == nil {
		t.Fatal("no error")
	}
	if !strings.Contains(err.Error(), "fault") || !strings.Contains(log.String(), "reference=broken") {
		t.Errorf("error %v, log %s", err, log)
	}
}

func TestOldSchemaIsUpgradedBeforeScheduling(t *testing.T) {
	e, log := start(t, "")
	var seen sched.Input
	decide := e.decide
	e.decide = func(in sched.Input) (*sched.Result, error) {
		seen = in
		return decide(in)
	}
	old := strings.NewReplacer("<resources/>", `<resources><master id="m"><primitive id="a" class="lsb" type="a"/></master>`+
		`<primitive id="b" class="upstart" type="b"/></resources>`).Replace(empty)
	if _, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(old), Reference: "old"}); err != nil {
		t.Fatal(err)
	}
	text := string(document.Format(seen.CIB))
	if !strings.Contains(text, `validate-with="pacemaker-4.0"`) || strings.Contains(text, "<master") || strings.Contains(text, "upstart") {
		t.Errorf("the scheduler did not get an upgraded CIB:\n%s", text)
	}
	if !strings.Contains(log.String(), "Dropping resource b") {
		t.Errorf("the log does not mention the dropped resource: %s", log)
	}
	wrong := strings.Replace(empty, "<constraints/>", "<constraints/><nonsense/>", 1)
	if _, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(wrong)}); !errors.Is(err, pengine.ErrBadInput) {
		t.Errorf("an invalid configuration gave %v", err)
	}
}

// The reply must contain a warning that says why a node will be fenced, because administrators look for that reason
// in the log.
func TestFencingReasonIsReportedAsWarning(t *testing.T) {
	const cib = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="fence" class="stonith" type="fence_sim"/></resources><constraints/></configuration><status>
<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="node2" in_ccm="false" crmd="offline" join="down" expected="member"/></status></cib>`
	e, _ := start(t, "")
	reply, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(cib), Now: time.Unix(1e9, 0)})
	if err != nil {
		t.Fatal(err)
	}
	const want = "Cluster node node2 will be fenced: peer is no longer part of the cluster"
	if !slices.Equal(reply.Warnings, []string{want}) {
		t.Errorf("warnings are %q, want %q", reply.Warnings, want)
	}
}

func TestGuestFencingReasonIsReportedAsWarning(t *testing.T) {
	const (
		history = `<lrm_resource id="%[1]s" class="ocf" provider="pacemaker" type="%[2]s">
<lrm_rsc_op id="%[1]s_last_0" operation="%[3]s" call-id="2" rc-code="%[4]d" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>`
		cib = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config/><nodes><node id="1" uname="node1"/></nodes><resources><primitive id="fence" class="stonith" type="fence_sim"/>
<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="m"><nvpair id="r" name="remote-node" value="guest"/></meta_attributes></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>%s%s</lrm_resources></lrm></node_state>
<node_state id="guest" uname="guest" remote_node="true" in_ccm="true"><lrm id="guest"><lrm_resources>%s</lrm_resources></lrm></node_state></status></cib>`
	)
	input := fmt.Sprintf(cib, fmt.Sprintf(history, "vm", "Dummy", "start", 0), fmt.Sprintf(history, "guest", "remote", "start", 0),
		fmt.Sprintf(history, "web", "Dummy", "stop", 1))
	e, _ := start(t, "")
	reply, err := e.Compute(t.Context(), pengine.Request{CIB: []byte(input), Now: time.Unix(1e9, 0)})
	if err != nil {
		t.Fatal(err)
	}
	const want = "Guest node guest will be fenced by stopping vm: web failed there"
	if !slices.Contains(reply.Warnings, want) {
		t.Errorf("warnings are %q, want %q", reply.Warnings, want)
	}
}
