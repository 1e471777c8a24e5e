// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
)

// standaloneAssistLevel returns the variant of the "assist" level that users enter from the top level of the
// shell. No configure session is open at the top level. This variant therefore opens a session when the user
// enters the level, and commits the session when the user leaves.
func standaloneAssistLevel() *level {
	l := assistLevel()
	l.enter, l.leave = (*shell).beginConfigure, (*shell).endConfigure
	return l
}

func assistLevel() *level {
	return &level{name: "assist", short: "shortcuts for common configuration tasks", commands: []command{
		{
			name:  "weak-bond",
			usage: "RESOURCE RESOURCE…",
			short: "keep resources on the same node without making one depend on another",
			edits: true,
			run:   weakBond,
		},
		{
			name:  "template",
			usage: "PRIMITIVE…",
			short: "create a template from the settings that several primitives have in common",
			edits: true,
			run:   commonTemplate,
		},
	}}
}

// unusedID returns the first of PREFIX-1, PREFIX-2 and so on that is not in use.
func unusedID(conf *config.Config, prefix string) string {
	for i := 1; ; i++ {
		if id := fmt.Sprintf("%s-%d", prefix, i); !conf.Taken(id) {
			return id
		}
	}
}

func weakBond(_ context.Context, sh *shell, args []string) error {
	conf := sh.session.conf
	for _, id := range args {
		if o, ok := conf.Find(id); !ok || !grammar.IsResource(o.Element) {
			return conf.Missing(id)
		}
	}
	place, dummy := unusedID(conf, "place-constraint"), unusedID(conf, "place-dummy")
	sh.io.Printf("Create weak bond / independent colocation\nThe following elements will be created:\n"+
		"   * Colocation constraint, ID: %s\n   * Dummy resource, ID: %s\n", place, dummy)
	if sh.interactive && !sh.confirm("Create resources") {
		return nil
	}
	if err := conf.Define([]string{"primitive", dummy, "ocf:heartbeat:Dummy"}); err != nil {
		return err
	}
	return conf.Define(slices.Concat([]string{"colocation", place, "inf:", "("}, args, []string{")", dummy}))
}

func commonTemplate(_ context.Context, sh *shell, args []string) error {
	return sh.session.conf.MakeTemplate(args)
}
