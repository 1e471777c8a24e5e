// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package secret

import (
	"maps"
	"testing"
)

func TestSecretsAreRedacted(t *testing.T) {
	given := map[string]string{
		"passwd": "hunter2", "API_Token": "hunter2hunter2", "login": "admin", "ssh_key": "s3cret-key", "password_script": "/bin/ask",
		"keyfile": "/etc/key", "pin": "lrm://", "passwd2": "on", "other_password": "",
	}
	whole := maps.Clone(given)
	whole["pin"] = "4711"
	b := Among(given, whole)
	for text, want := range map[string]string{
		"":                                     "",
		"nothing of it":                        "nothing of it",
		"login admin:hunter2 failed":           "login admin:*** failed",
		"hunter2":                              "***",
		"hunter2 xhunter2 hunter2":             "*** xhunter2 ***",
		"xhunter2hunter2x s3cret-key":          "x***x ***",
		"pin 4711, line 14711, power on":       "pin ***, line 14711, power on",
		"/bin/ask and /etc/key: no such file ": "/bin/ask and /etc/key: no such file ",
		"größe4711größe ü4711ü (4711)":         "größe4711größe ü4711ü (***)",
	} {
		if got := string(b.Blank([]byte(text))); got != want {
			t.Errorf("%q was redacted to %q, want %q", text, got, want)
		}
	}
}
