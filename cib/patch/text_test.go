// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

func TestFormattedPatchsetHasOneLinePerChange(t *testing.T) {
	diff, err := document.Parse([]byte(`<diff format="2" digest="abc"><version><source admin_epoch="0" epoch="1" num_updates="2"/><target admin_epoch="0" epoch="2" num_updates="0"/></version>
<change operation="delete" path="/cib/tags"/><change operation="delete" path="/cib/comment" position="3"/>
<change operation="modify" path="/cib"><change-list><change-attr name="epoch" operation="set" value="2"/><change-attr name="a" operation="unset"/><change-attr name="b" operation="set" value="x&#10;y"/></change-list></change>
<change operation="create" path="/cib/acls" position="0"><acl_role id="r"><acl_permission id="p"/></acl_role></change>
<change operation="create" path="/cib" position="0"><!--why--></change>
<change operation="move" path="/cib/nodes" position="1"/></diff>`))
	if err != nil {
		t.Fatal(err)
	}
	want := `Diff: --- 0.1.2 2
Diff: +++ 0.2.0 abc
-- /cib/tags
-- /cib/comment (3)
+  /cib:  @epoch=2, @b=x\ny
-- /cib:  @a
++ /cib/acls:  <acl_role id="r">
++               <acl_permission id="p"/>
++             </acl_role>
++ /cib:  <!--why-->
+~ /cib/nodes moved to offset 1
`
	if d := cmp.Diff(want, Text(diff)); d != "" {
		t.Error(d)
	}
}
