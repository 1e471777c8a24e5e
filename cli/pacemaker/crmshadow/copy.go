// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmshadow

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/patchset"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/atomicfile"
)

// exitCodeFor returns the exit code for a file system error.
func exitCodeFor(err error) exit.Code {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return exit.NoSuch
	case errors.Is(err, fs.ErrPermission):
		return exit.InsufficientPriv
	}
	return exit.Error
}

// checkExists returns an error if the shadow copy's file does not exist.
func (c *invocation) checkExists() error {
	if _, err := os.Stat(c.file()); err != nil {
		return exit.Errorf(exitCodeFor(err), "Could not access shadow instance '%s': %s", c.name, exit.Reason(err))
	}
	return nil
}

// read returns the CIB in the shadow copy.
func (c *invocation) read() (*etree.Element, error) {
	if err := c.checkExists(); err != nil {
		return nil, err
	}
	f, err := os.Open(c.file())
	if err != nil {
		return nil, exit.Errorf(exitCodeFor(err), "Could not access shadow instance '%s': %s", c.name, exit.Reason(err))
	}
	defer f.Close()
	root, err := cibsource.Parse(f)
	if err != nil {
		c.out.Log("error", "%v", err)
		return nil, exit.Errorf(exit.NoInput, "Could not parse XML from input file '%s'", c.file())
	}
	return root, nil
}

// show prints the name, the path or the contents of the active shadow copy.
func (c *invocation) show() error {
	e := document.New("shadow", "instance", c.name)
	switch c.verb {
	case "which":
		c.out.Printf("%s\n", c.name)
	case "file":
		c.out.Printf("%s\n", c.file())
		document.Set(e, "file", c.file())
	case "display":
		root, err := c.read()
		if err != nil {
			return err
		}
		text := string(document.Format(root))
		c.out.Printf("%s", text)
		document.Add(e, "content").SetCData(text)
	}
	c.out.Add(e)
	return nil
}

// diff shows what a commit would change.
func (c *invocation) diff(ctx context.Context) error {
	if err := c.checkExists(); err != nil {
		return err
	}
	was, err := c.loadClusterCIB(ctx)
	if err != nil {
		return err
	}
	is, err := c.read()
	if err != nil {
		return err
	}
	e := document.New("shadow", "instance", c.name)
	c.out.Add(e)
	changes := patchset.Make(was, is, false)
	if changes == nil {
		return nil
	}
	if c.masksSecrets {
		maskSecrets(changes)
	}
	c.out.Printf("%s", patch.Text(changes))
	document.Add(e, "xml-patchset").SetCData(string(document.Format(changes)))
	return exit.Silent(exit.Error) // this exit code means that there are differences
}

// maskSecrets masks the secrets that a patchset creates or changes.
func maskSecrets(changes *etree.Element) {
	records.Mask(changes)
	for change := range document.Children(changes, "change") {
		result := document.Child(document.Child(change, "change-result"), "nvpair")
		if set := document.ChildWith(document.Child(change, "change-list"), "change-attr", "name", "value"); result != nil && set != nil {
			document.Set(set, "value", document.Get(result, "value"))
		}
	}
}

// loadClusterCIB returns this node's copy of the real CIB.
func (c *invocation) loadClusterCIB(ctx context.Context) (*etree.Element, error) {
	root, err := cibsource.Load(ctx, c.real)
	if err != nil {
		return nil, cibsource.Failed("Could not connect to CIB", err)
	}
	return root, nil
}

// loadLatestCIB returns the cluster's CIB. It first waits until this node has received every write that the
// cluster has acknowledged. If a shadow copy were made from an outdated CIB, committing the shadow copy would undo
// the newer writes.
func (c *invocation) loadLatestCIB(ctx context.Context) (*etree.Element, error) {
	store, err := cibsource.Open(c.real)
	if err != nil {
		return nil, cibsource.Failed("Could not connect to CIB", err)
	}
	defer func() { _ = store.Close() }()
	root, err := cibio.ReadLatest(ctx, store, "crm_shadow")
	if err != nil {
		return nil, cibsource.Failed("Could not connect to CIB", err)
	}
	return root, nil
}

// create creates a shadow copy, or resets an existing one.
func (c *invocation) create(ctx context.Context) error {
	if !c.force {
		if c.verb == "reset" {
			return c.forceRequiredError(exit.Usage,
				c.withMismatchNote("The reset command overwrites the active shadow configuration"), "shadow file")
		}
		if _, err := os.Stat(c.file()); err == nil {
			return c.forceRequiredError(exit.CantCreat, "A shadow instance '"+c.name+"' already exists", "shadow file")
		}
	}
	var root *etree.Element
	if c.verb == "create-empty" {
		if c.schema != "" && !schema.Known(c.schema) {
			return exit.Errorf(exit.Usage, "no schema is named %q; the newest is %s", c.schema, schema.Newest())
		}
		root = document.Empty(c.schema)
		for _, name := range []string{"epoch", "num_updates"} { // move these attributes after admin_epoch, as in Pacemaker 3
			v := document.Get(root, name)
			document.Unset(root, name)
			document.Set(root, name, v)
		}
		c.out.Printf("Created new %s configuration\n", document.Get(root, "validate-with"))
	} else {
		var err error
		if root, err = c.loadLatestCIB(ctx); err != nil {
			return err
		}
	}
	if err := c.write(root); err != nil {
		return exit.Errorf(exitCodeFor(err), "Could not %s the shadow instance '%s': %s",
			map[bool]string{true: "reset", false: "create"}[c.verb == "reset"], c.name, exit.Reason(err))
	}
	return c.enterShell("A new shadow instance was created. To begin using it")
}

// write saves the shadow copy. Only the owner may read the file, because it contains the
// configuration's secrets.
func (c *invocation) write(root *etree.Element) error {
	if dir := filepath.Dir(c.file()); filepath.Base(dir) == ".cib" {
		if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return atomicfile.WriteFile(c.file(), document.Format(root), 0o600)
}

// commit replaces the cluster's configuration with that of the shadow copy.
func (c *invocation) commit(ctx context.Context) error {
	if !c.force {
		return c.forceRequiredError(exit.Usage,
			c.withMismatchNote("The commit command overwrites the active cluster configuration"), "cluster")
	}
	if err := c.checkExists(); err != nil {
		return err
	}
	store, err := cibsource.Open(c.real)
	if err != nil {
		return cibsource.Failed("Could not connect to CIB", err)
	}
	defer func() { _ = store.Close() }()
	data, err := c.read()
	if err != nil {
		return err
	}
	if !c.all && document.Child(data, "configuration") == nil {
		return exit.Errorf(exit.DataErr, "The shadow instance '%s' has no configuration", c.name)
	}
	if err := c.replace(ctx, store, data); err != nil {
		return cibsource.Failed("Could not commit shadow instance '"+c.name+"' to the CIB", err)
	}
	if c.all && c.real.Env("CIB_file") == "" {
		c.io.Errorf("crm_shadow: warning: the status section was not committed, because a running cluster keeps its own; " +
			"use crm_ticket to change tickets\n")
	}
	return nil
}

// replace replaces the cluster's configuration, or its whole CIB, with that of a shadow copy. The state that agents have
// stored stays as it is in the cluster. If the configuration changes meanwhile, replace reads that state again.
func (c *invocation) replace(ctx context.Context, store cib.Store, shadow *etree.Element) (err error) {
	const attempts = 5
	for range attempts {
		var live *etree.Element
		if live, err = cibio.ReadLatest(ctx, store, "crm_shadow"); err != nil {
			return err
		}
		agentstate.Keep(shadow, live)
		req := cib.Request{Op: cib.OpReplace, Client: "crm_shadow"}
		if c.all {
			req.Data = document.Compact(shadow) // The CIB refuses this request if its own version is newer.
		} else {
			req.Data = document.Compact(document.Child(shadow, "configuration"))
			req.XPath = fmt.Sprintf("/cib[@admin_epoch='%s' and @epoch='%s']/configuration",
				document.Get(live, "admin_epoch"), document.Get(live, "epoch"))
		}
		if _, err = store.Do(ctx, req); cibsource.Code(err) != exit.NoSuch {
			break
		}
	}
	return err
}

// delete removes the shadow copy. It is not an error if the copy does not exist.
func (c *invocation) delete() error {
	if !c.force {
		return c.forceRequiredError(exit.Usage, c.withMismatchNote("The delete command removes the specified shadow file"), "shadow file")
	}
	if err := os.Remove(c.file()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return exit.Errorf(exitCodeFor(err), "Could not remove shadow instance '%s': %s", c.name, exit.Reason(err))
	}
	c.remindToUnsetShadow()
	return nil
}
