// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/lrmd/conformance"
)

func TestStartWithInvalidCertificateFails(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("start", agents.Result{})
	e := open(t, config(t, d))
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]agents.ExitCode{"web b=stopped:3": agents.OK, "web b=may-run": agents.GenericError} {
		op := conformance.Op("web", "start", 0)
		op.UserData, op.Params = text, map[string]string{certificate.Param: text, certificate.RivalsParam: "b"}
		if _, err := e.Execute(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		if res, err := w.Next(t.Context()); err != nil || res.ExitCode != want {
			t.Errorf("%s: %+v, %v", text, res, err)
		}
	}
}
