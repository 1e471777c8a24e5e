// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/value"
)

func getProperty(_ context.Context, sh *shell, args []string) error {
	args, truth := takeWord(args, "-t", "--true")
	if len(args) == 0 {
		return errors.New("configure.get-property: expected the names of options: get-property [-t] NAME…")
	}
	set := options.Read(sh.session.conf.Root(), time.Now())
	all := set.Values()
	for _, name := range args {
		v, ok := all[name]
		o, known := options.Lookup(options.OfCluster, name)
		if known && !ok {
			v = set.Text(name)
			ok = v != "" || o.Default == ""
		}
		switch {
		case truth:
			sh.io.Printf("%t\n", value.True(v))
		case !ok:
			var names []string
			for _, o := range options.Of(options.OfCluster) {
				names = append(names, o.Name)
			}
			text := fmt.Sprintf("property %s does not exist", name)
			if w := nearest.Word(name, names); w != "" {
				text += "; did you mean " + w + "?"
			}
			return errors.New(text)
		default:
			sh.io.Printf("%s\n", v)
		}
	}
	return nil
}

func schemaCommand(ctx context.Context, sh *shell, args []string) error {
	conf := sh.session.conf
	switch {
	case len(args) == 0:
		sh.io.Printf("%s\n", document.Get(conf.Root(), "validate-with"))
		return nil
	case !schema.Known(args[0]):
		return fmt.Errorf("schema %s does not exist; the newest is %s", args[0], schema.Latest())
	}
	changed := document.Clone(conf.Root())
	document.Set(changed, "validate-with", args[0])
	if faults := schema.Validate(changed, nil); len(faults) > 0 {
		return fmt.Errorf("the configuration is not valid under schema %s: %s", args[0], faults[0])
	}
	if err := sh.send(ctx, cib.Request{Op: cib.OpModify, Data: []byte(fmt.Sprintf(`<cib validate-with=%q/>`, args[0]))}); err != nil {
		return err
	}
	return sh.rebaseSession(ctx)
}

func upgrade(ctx context.Context, sh *shell, args []string) error {
	force := len(args) > 0
	now := document.Get(sh.session.conf.Root(), "validate-with")
	if !force {
		if schema.Older(now) {
			sh.info("the configuration uses schema %s; run 'upgrade force' to upgrade it to %s", now, schema.Latest())
		}
		return nil
	}
	if sh.session.conf.Changed() {
		return errors.New("configure.upgrade: there are uncommitted changes")
	}
	if !schema.Older(now) {
		return nil
	}
	if err := sh.send(ctx, cib.Request{Op: cib.OpUpgrade, Force: true}); err != nil {
		return err
	}
	return sh.beginConfigure(ctx)
}
