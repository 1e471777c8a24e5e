// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"errors"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// ErrSchema is returned for a configuration that does not validate against any schema.
var ErrSchema = errors.New("simulate: the configuration is not valid")

// noSchema is the warning for a CIB that has schema validation disabled.
const noSchema = `Schema validation of configuration is disabled ` +
	`(support for validate-with set to "none" is deprecated and will be removed in a future release)`

// Prepare readies a CIB for scheduling: it adds a missing status section and upgrades the CIB to
// the newest schema. It calls warn for each validation error and for each setting that the upgrade
// drops. The argument may be modified, and the caller must continue with the returned document.
func Prepare(cib *etree.Element, warn func(string)) (*etree.Element, error) {
	if cib.Tag == "cib" && document.Child(cib, "status") == nil {
		document.Add(cib, "status")
	}
	with := document.Get(cib, "validate-with")
	up, err := schema.Upgrade(cib, schema.Newest())
	for _, line := range up.Notes {
		warn(line)
	}
	for _, f := range up.Faults {
		warn(f.String())
	}
	switch {
	case errors.Is(err, schema.ErrUnknownSchema):
		warn(fmt.Sprintf("crm_simulate: validate-with=%q is not a known schema: "+
			"set it to a schema from pacemaker-1.0 to %s", with, schema.Newest()))
		return nil, fmt.Errorf("%w: %w", ErrSchema, err)
	case err != nil && up.Stuck != "":
		warn(fmt.Sprintf("Cannot upgrade configuration (claiming %s schema) to at least %s because it would not upgrade past %s",
			with, schema.Newest(), up.Stuck))
		return nil, fmt.Errorf("%w: %w", ErrSchema, err)
	case err != nil:
		warn(fmt.Sprintf("Cannot upgrade configuration (claiming %s schema) to at least %s "+
			"because it does not validate with any schema from %s to the latest",
			with, schema.Newest(), with))
		return nil, fmt.Errorf("%w: %w", ErrSchema, err)
	case with == "none":
		warn(noSchema)
		return up.CIB, nil
	case with != schema.Newest():
		return up.CIB, nil // the upgrade has already validated the CIB
	}
	faults := schema.Validate(up.CIB, nil)
	for _, f := range faults {
		warn(f.String())
	}
	if len(faults) > 0 {
		return nil, ErrSchema
	}
	return up.CIB, nil
}
