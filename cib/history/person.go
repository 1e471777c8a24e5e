// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

// LastByPerson returns the version and the client of the newest change that a person made, or of the rollback of such a
// change. It skips the writes of controllers and agents, confirmations, and changes to nothing but the state of agents,
// because logs from ad9bb27 do not record whether the writer is an agent. It returns [ErrUnknown] if there is no such change.
func LastByPerson(now *etree.Element, changes Changes) (version cib.Version, client string, err error) {
	state := agentstate.Of(now)
	configuration := func(root *etree.Element) *etree.Element {
		e := document.Clone(document.Child(trial.Without(root), "configuration"))
		state.Strip(e)
		return e
	}
	at := &etree.Element{Tag: now.Tag, Attr: now.Attr}
	at.AddChild(document.Clone(document.Child(now, "configuration")))
	document.Add(at, "status")
	for ch, err := range Edits(changes) {
		if err != nil {
			return version, "", err
		}
		if _, version = Versions(ch); version.Compare(versionOf(at)) > 0 {
			continue // the change is newer than the given document
		}
		if version != versionOf(at) {
			break
		}
		after, back := at, document.Clone(ch.Back)
		patch.WithoutVersions(back)
		if at, err = patch.Apply(document.Clone(at), back); err != nil {
			return version, "", fmt.Errorf("history: revert the change that produced version %d.%d: %w", version.AdminEpoch, version.Epoch, err)
		}
		client = document.Get(after, "update-client")
		// A combined record names only the last of its writers.
		isAutomatic := !ch.Combined && (client == "crmd" || agentstate.IsAgent(client))
		if !isAutomatic && (document.Get(at, "validate-with") != document.Get(after, "validate-with") ||
			!document.Equal(configuration(at), configuration(after))) {
			return version, client, nil
		}
	}
	return cib.Version{}, "", ErrUnknown
}
