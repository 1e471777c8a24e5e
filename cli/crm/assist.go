// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// assistAlone is the level of assist at the top, which opens the configuration itself.
func assistAlone() *level {
	l := assistLevel()
	l.enter, l.leave = (*shell).beginConfigure, (*shell).endConfigure
	return l
}

func assistLevel() *level {
	return &level{name: "assist", short: "make common arrangements in the configuration", commands: checked([]command{
		{name: "weak-bond", usage: "RESOURCE RESOURCE…", short: "keep resources together without one depending on another", run: weakBond},
		{name: "template", usage: "PRIMITIVE…", short: "make a template of what primitives have in common", run: commonTemplate},
	})}
}

// free returns the first of PREFIX-1, PREFIX-2, … that is no object.
func free(conf *config.Config, prefix string) string {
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
	place, dummy := free(conf, "place-constraint"), free(conf, "place-dummy")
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
