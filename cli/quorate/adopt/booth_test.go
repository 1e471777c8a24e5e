// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

func TestGoingBackEndsTheMaintenanceModeThatWasKept(t *testing.T) {
	s := newSite(t, stackPacemaker)
	s.serviceDies = true
	if err := s.adopt(stackQuorate, -1); !errors.Is(err, errMaintenanceKept) {
		t.Fatalf("got %v, want errMaintenanceKept", err)
	}
	s.serviceDies = false
	document.Set(document.ByID(s.cib, "lrm_rsc_op", "web_last_0"), "rc-code", "0")
	if err := s.adopt(stackPacemaker, -1); err != nil || !s.isUndisturbed(stackPacemaker) {
		t.Errorf("%v\n%+v", err, s)
	}
}

// A reconfiguredSite has no handler until the packages have been fetched. To the command, a boothd that has moved to
// another node looks the same.
type reconfiguredSite struct {
	*site
	hasHandler bool
}

func (s *reconfiguredSite) Output(ctx context.Context, node string, argv ...string) (string, error) {
	answer, err := s.site.Output(ctx, node, argv...)
	if s.hasHandler = s.hasHandler || argv[0] == "sh" && argv[4] == "prepare"; !s.hasHandler {
		answer = strings.TrimSuffix(answer, "handler /srv/handler")
	}
	return answer, err
}

func TestMigrationDoesNotBeginIfTheHandlersHaveChangedSinceTheInspection(t *testing.T) {
	s := &reconfiguredSite{site: newSite(t, stackPacemaker)}
	s.changesLeft = -1
	j := &job{fleet: s, from: stackPacemaker, to: stackQuorate, device: deviceNone, nodes: []string{"n1"}, chosen: []string{"n1"}}
	err := options{yes: true}.execute(t.Context(), &cli.IO{Stdout: &strings.Builder{}}, j)
	if err == nil || !s.isUndisturbed(stackPacemaker) {
		t.Errorf("%v\n%+v", err, s.site)
	}
}
