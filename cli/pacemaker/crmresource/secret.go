// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cli/pacemaker/cibsecret"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/pengine/status"
)

// stashedSecret reports whether --set-parameter gives a new value to a parameter that cibsecret keeps out of the CIB. It
// returns the key under which the executor looks for that secret.
func (k *invocation) stashedSecret() (key secret.Key, ok bool) {
	o, r := k.o, k.r
	if o.attributeKind != resource.Parameter || o.ifValue != "" || o.set != "" || o.id != "" ||
		o.value == sensitive.Placeholder || o.value == sensitive.Mask {
		return key, false
	}
	if r.Variant == status.Clone && len(r.Children) > 0 {
		r = r.Children[0]
	}
	ok = r.Variant == status.Primitive && k.c.Params(r, k.n)[o.arg] == sensitive.Placeholder
	return secret.Key{Resource: status.StripInstance(r.ID), Param: o.arg}, ok
}

// replaceSecret stores the new value of a stashed parameter on the nodes, and leaves the CIB as it is.
func (k *invocation) replaceSecret(key secret.Key) error {
	messages := *k.io
	if k.o.as == "xml" {
		messages.Stdout = messages.Stderr
	}
	if err := cibsecret.Replace(k.ctx, &messages, key, k.o.value); err != nil {
		return err
	}
	k.printProgress("%s of %s remains a stashed secret; the next operation uses the new value", key.Param, key.Resource)
	return nil
}
