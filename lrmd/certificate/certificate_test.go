// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package certificate

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrmd"
)

func TestStartRequiresValidCertificate(t *testing.T) {
	good := Certificate{"web:1", []Ground{{"A", Stopped, "17"}, {"b =c", NeverRan, ""}}}.String()
	for text, refusal := range map[string]string{
		good:                         "",
		"":                           "no certificate",
		"db" + good[len("web:1"):]:   "no certificate",
		"web:1 a=stopped:17":         "does not show the state of web:1 on node b",
		good + " far=may-run:start":  "may run on far",
		good + " far=on-my-word":     "may run on far",
		"web:1 a=may-run a=stopped ": "may run on a",
	} {
		op := lrmd.Op{Resource: "web:1", Action: "start", Params: map[string]string{Param: text, RivalsParam: Rivals([]string{"a", "b =c"})}}
		if err := Check(op); (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%q: %v, want %q", text, err, refusal)
		}
		if delete(op.Params, RivalsParam); Check(op) != nil {
			t.Errorf("%q was refused although no certificate is required", text)
		}
	}
}
