// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"crypto/md5" //nolint:gosec // Pacemaker's digests use MD5
	"encoding/hex"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// Pacemaker and Quorate escape apostrophes differently when they compute digests. Even so,
// a history that Pacemaker wrote must not cause resources to restart.
func TestPacemakerDigestsAreAccepted(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.8" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
<nodes><node id="1" uname="alpha"/></nodes><resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="i"><nvpair id="n" name="motto" value="it's"/></instance_attributes></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="alpha"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := Unpack(root, Settings{})
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]DigestMatch{
		` <parameters motto="it&apos;s"/>`: DigestSame, // Pacemaker 2.1.7 and older
		` <parameters motto="it's"/>`:      DigestSame,
		` <parameters motto="its"/>`:       DigestChanged,
	} {
		sum := md5.Sum([]byte(text + "\n")) //nolint:gosec // Pacemaker's digests use MD5
		op := document.New("lrm_rsc_op", "operation", "start", "interval", "0", "op-digest", hex.EncodeToString(sum[:]))
		if got := c.CompareDigest(c.Resources[0], op, c.Nodes[0]).Result; got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}
