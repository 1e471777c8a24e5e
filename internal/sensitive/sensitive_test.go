// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sensitive

import "testing"

func TestOnlySecretsAreMasked(t *testing.T) {
	for _, name := range []string{
		"password", "ipmi_passwd", "API_Token", "client_secret", "community", "passphrase", "access_key", "key", "apikey", "db-pass",
	} {
		if got := Shown(name, "v"); got != Mask {
			t.Errorf("%s is shown as %q", name, got)
		}
	}
	for name, value := range map[string]string{
		"password_script": "/bin/ask", "keyfile": "/k", "bypass": "1", "monkey": "1", "": "1", "passwd": Placeholder, "token": "",
	} {
		if got := Shown(name, value); got != value {
			t.Errorf("%s=%q is shown as %q", name, value, got)
		}
	}
}
