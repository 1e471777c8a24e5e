// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

type call struct {
	name, awaited string
	noWait        bool
	op            lrmd.Op
	executor      lrmd.Executor
}

func (c *call) registration() string { return "/run/cts-resource-" + c.op.Resource }

func (c *call) lookUp() error {
	text, err := os.ReadFile(c.registration())
	if words := strings.Split(string(text), "\n"); len(words) == 3 {
		c.op.Agent = lrmd.Agent{Class: words[0], Provider: words[1], Type: words[2]}
	}
	return err
}

func (c *call) do(ctx context.Context) error {
	a := &c.op.Agent
	switch c.name {
	case "register_rsc":
		return os.WriteFile(c.registration(), []byte(a.Class+"\n"+a.Provider+"\n"+a.Type), 0o600)
	case "unregister_rsc":
		return errors.Join(os.RemoveAll(c.registration()), c.executor.Forget(ctx, c.op.Resource))
	case "get_rsc_info":
		err := c.lookUp()
		return show(fmt.Sprintf("id:%s class:%s provider:%s type:%s", c.op.Resource, a.Class, a.Provider, a.Type), err)
	case "metadata":
		return show(c.executor.Metadata(ctx, *a))
	case "list_ocf_providers":
		return show(c.executor.Providers(ctx, a.Type))
	case "list_agents":
		classes, err := c.executor.Classes(ctx)
		for _, class := range classes {
			if a.Class == "" || a.Class == class {
				err = errors.Join(err, show(c.executor.Agents(ctx, class, a.Provider)))
			}
		}
		return err
	case "", "exec", "cancel":
		return c.operate(ctx)
	}
	return fmt.Errorf("unknown API call %s", c.name)
}

func show[T any](answer T, err error) error {
	if err == nil {
		fmt.Println(answer)
	}
	return err
}

func (c *call) operate(ctx context.Context) error {
	w, err := c.executor.Watch(ctx)
	if err != nil {
		return err
	}
	defer w.Close()
	id, known := 0, true
	if c.name == "cancel" {
		known, err = c.executor.Cancel(ctx, c.op.Resource, c.op.Action, c.op.Interval)
	} else if c.name == "exec" {
		if err = c.lookUp(); err == nil {
			id, err = c.executor.Execute(ctx, c.op)
		}
	}
	if err == nil && !known {
		return errors.New("there is no such operation")
	}
	if err != nil || c.noWait || id == 0 && c.awaited == "" {
		return err
	}
	return c.await(ctx, w, id)
}

func (c *call) await(ctx context.Context, w lrmd.Watch, id int) error {
	for {
		r, err := w.Next(ctx)
		if err != nil {
			return err
		}
		ended := r.Status.String()
		if r.Status == outcome.Done {
			ended = "Done" // the name that Pacemaker 3 uses
		}
		event := fmt.Sprintf("NEW_EVENT event_type:exec_complete rsc_id:%s action:%s rc:%s op_status:%s", r.Op.Resource,
			r.Op.Action, r.ExitCode, ended)
		fmt.Println(event)
		switch {
		case strings.EqualFold(event, c.awaited):
			return nil
		case r.CallID != id || r.Status == outcome.Pending:
		case r.Status != outcome.Done || r.ExitCode != outcome.OK:
			return fmt.Errorf("the operation failed: %s", r.ExitReason)
		case c.awaited == "":
			return nil
		}
	}
}
