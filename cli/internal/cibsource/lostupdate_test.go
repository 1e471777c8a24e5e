// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/quorate/quorate/cib"
)

func isWrite(req cib.Request) bool { return req.Op != cib.OpQuery && req.Op != cib.OpSync }

// An overtakenStore simulates one concurrent writer. Just before the store applies the first write from the
// command under test, it applies a write from another client.
type overtakenStore struct {
	cib.Store
	other chan cib.Request
}

func (s *overtakenStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if isWrite(req) && len(s.other) > 0 {
		if res, err := s.Store.Do(ctx, <-s.other); err != nil {
			return res, err
		}
	}
	return s.Store.Do(ctx, req)
}

// This test checks that two concurrent changes to the same element are both kept. A command reads the CIB, another
// client changes the element, and then the command writes its own change to the element. Both writes are
// acknowledged, so the CIB must contain both changes.
func TestConcurrentEditsToSameElementAreBothKept(t *testing.T) {
	const (
		config = `<configuration><resources><primitive id="db" class="lsb" type="x" description="old"/></resources>` +
			`<fencing-topology><fencing-level id="l" target="node1" index="1" devices="pdu1"/></fencing-topology></configuration>`
		stop = `<primitive id="db"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive>`
	)
	for _, tc := range []struct{ line, other, want string }{
		{"stonith_admin --register-level node1 --index 1 --device pdu3", `<fencing-level id="l" devices="pdu1,pdu2"/>`, `"pdu1,pdu2,pdu3"`},
		{"crm_resource -r db --element -p description -v new", stop, `"new"><meta_attributes`},
		{"crm_resource -r db --element -d description", stop, `type="x"><meta_attributes`},
	} {
		t.Run(tc.line, func(t *testing.T) {
			store := &overtakenStore{Store: storeWith(t, config), other: make(chan cib.Request, 1)}
			store.other <- cib.Request{Op: cib.OpModify, Section: "configuration", Data: []byte(tc.other)}
			if out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, tc.line, ""); code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			res, err := store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || !bytes.Contains(bytes.Join(bytes.Fields(res.Output), nil), []byte(tc.want)) {
				t.Errorf("the CIB lacks %s (error: %v):\n%s", tc.want, err, res.Output)
			}
		})
	}
}

// A restrictedStore makes every request as the user "u".
type restrictedStore struct{ cib.Store }

func (s restrictedStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	req.User = "u"
	return s.Store.Do(ctx, req)
}

// This test checks that a user can edit a resource even if ACLs give the user access to nothing else. The ACLs
// also hide the CIB's version numbers from the user, which must not make the edit fail.
func TestRestrictedUserCanEditElement(t *testing.T) {
	store := restrictedStore{storeWith(t, `<configuration><crm_config><cluster_property_set id="o">`+
		`<nvpair id="a" name="enable-acl" value="true"/></cluster_property_set></crm_config>`+
		`<resources><primitive id="hidden" class="lsb" type="x"/><primitive id="db" class="lsb" type="x"/></resources>`+
		`<acls><acl_role id="r"><acl_permission id="p" kind="write" reference="db"/></acl_role>`+
		`<acl_target id="u"><role id="r"/></acl_target></acls></configuration>`)}
	out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm_resource -r db --element -p description -v new", "")
	res, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
	if code != 0 || err != nil || !bytes.Contains(res.Output, []byte(`"new"`)) || !bytes.Contains(res.Output, []byte(`"hidden"`)) {
		t.Errorf("exit code %d, error %v: %s\n%s", code, err, out, res.Output)
	}
}
