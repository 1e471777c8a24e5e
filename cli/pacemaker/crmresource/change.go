// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"errors"
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// printProgress prints a progress message, unless the output is XML or --quiet is given.
func (k *invocation) printProgress(format string, args ...any) {
	if !k.o.quiet && k.o.as != "xml" {
		k.io.Printf(format+"\n", args...)
	}
}

// reportProblem reports a problem that does not make the command fail.
func (k *invocation) reportProblem(format string, args ...any) {
	if k.o.as == "xml" {
		k.errors = append(k.errors, fmt.Sprintf(format, args...))
		return
	}
	k.io.Errorf(format+"\n", args...)
}

// target returns the resource and the node that the command line selects.
func (k *invocation) target() resource.Target {
	return resource.Target{CIB: k.root, Cluster: k.c, Name: k.o.resource, Resource: k.r, Node: k.n}
}

// apply takes the result of an operation. It sends the operation's writes and prints its messages.
func (k *invocation) apply(change resource.Change, refusal error) error {
	for _, s := range change {
		if s.Write != nil {
			if err := k.write(*s.Write); err != nil {
				return err
			}
		}
		if s.Report != "" {
			k.printProgress("%s", s.Report)
		}
		switch {
		case s.Warning == "":
		case s.Write == nil:
			k.reportProblem("WARNING: %s", s.Warning)
		default:
			k.io.Errorf("crm_resource: warning: %s\n", s.Warning)
		}
	}
	return k.toolError(refusal)
}

// toolError converts the refusal of an operation into Pacemaker's message and exit code.
func (k *invocation) toolError(err error) error {
	refusal, ok := errors.AsType[*resource.Error](err)
	if !ok {
		return err
	}
	code, format := exit.Usage, "crm_resource: %[1]s" // the arguments are the refusal and the code
	switch refusal.Reason {
	case resource.NotFound:
		return notFound("Resource '%s' not found", refusal.Object)
	case resource.NotRunning:
		code = exit.NoSuch
	case resource.NotManaged:
		code, format = exit.Unsatisfied, "Unmanaged resources cannot be restarted.\nError performing operation: %[2]s"
	case resource.Stopping:
		code = exit.Unsatisfied
	case resource.Unsuitable:
		code = exit.InvalidParam
	case resource.AlreadyThere:
		code, format = exit.Exists, "crm_resource: Error performing operation: %[2]s"
	case resource.ActiveTwice:
		code, format = exit.Multiple, "crm_resource: %s\nError performing operation: %s"
	case resource.IDTaken:
		problem, _, _ := strings.Cut(err.Error(), ": ")
		return exit.Errorf(exit.Exists, "crm_resource: %s: change the constraint's ID with crm configure rename, "+
			"or remove it with crm_resource --clear --resource %s", problem, refusal.Object)
	case resource.MetaExists:
		if problem, advice, _ := strings.Cut(err.Error(), "\n"); !k.o.quiet {
			k.reportProblem("WARNING: %s", problem)
			k.reportProblem("         %s", advice)
		}
		fallthrough
	case resource.Ambiguous:
		code, format = exit.Multiple, "Error performing operation: %[2]s"
	case resource.NoSource, resource.NoValue:
	}
	return exit.Errorf(code, format, refusal, code)
}

// setProperty sets an XML attribute of a resource's element, such as <primitive>. The user gives
// the element's tag with -t.
func (k *invocation) setProperty() error {
	if k.o.typ == "" {
		return exit.Errorf(exit.NoSuch, "crm_resource: Must specify -t with resource type\nError performing operation: %s", exit.NoSuch)
	}
	if err := cli.RefuseMask("crm_resource", k.o.value); err != nil {
		return err
	}
	e := document.New(k.o.typ, "id", k.o.resource, k.o.arg, k.o.value)
	return k.write(cib.Request{Op: cib.OpModify, Section: "resources", Data: document.Compact(e)})
}

// setElement implements the --element option. It sets or deletes an XML attribute of the resource's
// element, such as <primitive>.
func (k *invocation) setElement(remove bool) error {
	known := resource.Definition(k.root, k.r)
	if known == nil {
		return notFound("Resource '%s' not found", k.o.resource)
	}
	err := cibio.Edit(k.ctx, k.store, "crm_resource", func(root *etree.Element) error {
		switch e := document.ByID(document.Section(root, "resources"), known.Tag, document.ID(known)); {
		case e == nil:
			return &cib.Error{Code: cib.CodeNoSuch, Msg: exit.NoSuch.String()}
		case remove:
			document.Unset(e, k.o.arg)
		default:
			document.Set(e, k.o.arg, k.o.value)
		}
		return nil
	})
	if err != nil {
		return cibError(err)
	}
	k.written = true
	told := "Set attribute: name=" + k.o.arg + " value=" + k.o.value
	if remove {
		told = "Deleted attribute: " + k.o.arg
	}
	k.printProgress("%s", told)
	return nil
}

// setParameter implements --set-parameter.
func (k *invocation) setParameter() error {
	if k.o.value == "" {
		return exit.Errorf(exit.Usage, "crm_resource: You need to supply a value with the -v option")
	}
	if k.o.element {
		if err := cli.RefuseMask("crm_resource", k.o.value); err != nil {
			return err
		}
		return k.setElement(false)
	}
	if key, ok := k.stashedSecret(); ok {
		return k.replaceSecret(key)
	}
	change, err := k.target().Set(k.o.attribute(), k.o.value)
	if err == nil && k.o.ifValue != "" {
		if err := k.requireUnchanged(change); err != nil {
			return err
		}
	}
	err = k.apply(change, err)
	if exit.Of(err) == exit.NoSuch && k.o.ifValue != "" {
		err = k.changedError()
	}
	if err != nil {
		return err
	}
	if k.o.as == "xml" {
		k.body = []*etree.Element{settingsElement(change)}
	}
	k.warn()
	return nil
}

// settingsElement returns the XML result of --set-parameter.
func settingsElement(change resource.Change) *etree.Element {
	list := document.New("resource-settings")
	for _, e := range change.Written() {
		for nv := range document.All(e, "nvpair") {
			name := document.Get(nv, "name")
			document.Unset(nv, "name")
			document.Set(nv, "name", name) // as in Pacemaker, the name follows the value
		}
		list.AddChild(e)
	}
	return list
}

// requireUnchanged implements --if-value. It returns an error unless the parameter has the given value, and it makes
// the writes match only if the configuration is unchanged since the tool read it.
func (k *invocation) requireUnchanged(change resource.Change) error {
	if current, _ := k.target().Value(k.o.attribute()); current != k.o.ifValue {
		return k.changedError()
	}
	for _, s := range change {
		if s.Write != nil {
			s.Write.Section = ""
			s.Write.XPath = fmt.Sprintf("/cib[@admin_epoch='%s' and @epoch='%s']/configuration/resources//%s[@id='%s']",
				document.Get(k.root, "admin_epoch"), document.Get(k.root, "epoch"), s.Element.Tag, document.ID(s.Element))
		}
	}
	return nil
}

func (k *invocation) changedError() error {
	return exit.Errorf(exit.Old, "the configuration of %s may have changed since the value of %s was read; repeat the command",
		k.r.XMLID(), k.o.arg)
}

// deleteParameter implements --delete-parameter.
func (k *invocation) deleteParameter() error {
	if k.o.element {
		return k.setElement(true)
	}
	return k.apply(k.target().Delete(k.o.attribute()))
}
