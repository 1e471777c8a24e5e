// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package patch computes and applies differences between documents in Pacemaker's patchset format 2:
//
//	<diff format="2">
//	  <version>
//	    <source admin_epoch="0" epoch="1" num_updates="0"/>
//	    <target admin_epoch="0" epoch="2" num_updates="0"/>
//	  </version>
//	  <change operation="modify" path="/cib">…</change>
//	  <change operation="create" path="/cib/configuration/resources" position="0">…</change>
//	  <change operation="move" path="…" position="2"/>
//	  <change operation="delete" path="…"/>
//	</diff>
//
// Changes are applied in order, and each path or position refers to the document as the preceding changes
// left it. For any two documents, Apply(a, Make(a, b)) equals b. A path identifies an element by tag and
// id, and adds an index in brackets if siblings have the same tag and id.
//
// Patchsets may come from other programs. Apply returns an error for one that is malformed or does not
// match the document, and never panics. The document must not be used after an error.
package patch
