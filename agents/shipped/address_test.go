// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import "testing"

// This test checks that parseAddress returns no address if a clone instance's IP address is out of range. Here,
// the address of instance 2 would be 192.0.2.254 plus 2. The parser must not fall back to the configured address,
// which belongs to instance 0. With such a fallback, stopping instance 2 would remove the address of instance 0.
func TestOutOfRangeCloneAddressIsRejected(t *testing.T) {
	env := map[string]string{
		"OCF_RESKEY_ip": "192.0.2.254", "OCF_RESKEY_unique_clone_address": "true",
		"OCF_RESKEY_CRM_meta_globally_unique": "true", "OCF_RESKEY_CRM_meta_clone": "2",
	}
	c := &Call{Getenv: func(name string) string { return env[name] }}
	if a, err := c.parseAddress(); err == nil || a.ip.IsValid() {
		t.Errorf("the address is %v, and the error is %v", a.ip, err)
	}
}
