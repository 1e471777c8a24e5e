// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package acl decides what a user may read and change in the CIB.
//
// The access control lists (ACLs) are in the acls section of the document. They define roles, and assign
// the roles to users and groups. A role has permissions (read, write or deny) for elements that are
// selected by XPath, id or tag. ACLs apply while the cluster option enable-acl is true, to everyone except
// root and the daemons' user.
//
// A permission applies to the selected elements and their descendants, unless a permission on a deeper element
// overrides it. If several permissions select the same element, deny takes precedence over write, and write over
// read. Write access includes read access. If an element inherits write access from an ancestor, a read permission
// on the element does not take the write access away. Access is denied by default, so a user who is not listed in
// the ACLs has no access.
//
//	rules, bound := acl.Of(root, acl.User{Name: "alice"})
//	if bound {
//		seen := rules.On(root).View() // nil if alice may read nothing
//	}
//
// [Access.View] returns the document as a user sees it. An unreadable element that contains a readable one
// appears with only its id. If the user cannot read all parameters of a resource, the digests are removed
// from the resource's operation history.
//
// A [Guard] enforces the rules on a write. The write is applied to a copy of the document in which unreadable
// values are replaced by placeholders. Therefore, neither the result of the write nor its error can depend on
// those values.
//
// After the write has been applied to the copy, the guard checks that the user has write access to every affected
// element. A modified element is checked in both the old and the new document. A deleted element and its
// descendants are checked in the old document, and a created element is checked in the new document. The rules are
// always taken from the old document. As an exception, a user needs no write access to create an element that has
// only an id and contains a writable element.
//
// Every decision depends only on the document, the user and the change, so all replicas decide alike.
package acl
