// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmshadow

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/quote"
)

// prompt returns the prompt of a shell that works on the shadow copy.
func (c *invocation) prompt() string { return "shadow[" + c.name[:min(len(c.name), 40)] + "] # " }

// printInstruction prints an instruction for the user.
func (c *invocation) printInstruction(text string) {
	c.out.Printf("%s\n", text)
	e := document.New("instruction")
	e.SetText(text)
	c.out.Add(e)
}

// enterShell starts a shell that works on the shadow copy, or prints instructions for setting
// up such a shell.
func (c *invocation) enterShell(how string) error {
	shell := c.io.Env("SHELL")
	switch {
	case c.active == c.name && c.io.Env("PS1") == c.prompt():
		return nil // the current shell already works on the shadow copy
	case c.batch || shell == "" || c.out.XML():
		c.printInstruction(how + ", enter the following into your shell:\n\texport CIB_shadow=" + quote.Shell(c.name))
		return nil
	}
	c.out.Printf("Setting up shadow instance\n")
	c.printInstruction("Press Ctrl+D to exit the crm_shadow shell")
	cmd := exec.Command(shell) //nolint:gosec,noctx // the user chooses the program and decides when it exits
	if filepath.Base(shell) == "bash" {
		// Skip bash's startup files, which would override our prompt.
		cmd.Args = append(cmd.Args, "--norc", "--noprofile")
	}
	cmd.Env = append(os.Environ(), "PS1="+c.prompt(), "CIB_shadow="+c.name)
	return c.runInteractive(cmd, "Failed to launch shell '"+shell+"'")
}

// remindToUnsetShadow prints a reminder if CIB_shadow still names the shadow copy that was deleted.
func (c *invocation) remindToUnsetShadow() {
	switch {
	case c.active != c.name:
	case c.io.Env("PS1") == c.prompt():
		c.printInstruction("Press Ctrl+D to exit the crm_shadow shell")
	default:
		c.printInstruction("Remember to unset the CIB_shadow variable by entering the following into your shell:\n\tunset CIB_shadow")
	}
}

// edit opens the active copy in the user's editor.
func (c *invocation) edit() error {
	if err := c.checkExists(); err != nil {
		return err
	}
	editor := strings.Fields(c.io.Env("EDITOR"))
	if len(editor) == 0 {
		return exit.Errorf(exit.NotConfigured, "No value for EDITOR defined")
	}
	//nolint:gosec,noctx // the user chooses the program and decides when it exits
	cmd := exec.Command(editor[0], append(editor[1:], c.file())...)
	return c.runInteractive(cmd, "Could not invoke EDITOR ("+strings.Join(cmd.Args, " ")+")")
}

// runInteractive runs an interactive program. It ignores the program's exit status.
func (c *invocation) runInteractive(cmd *exec.Cmd, failure string) error {
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.io.Stdin, c.io.Stdout, c.io.Stderr
	err := cmd.Run()
	if _, ended := errors.AsType[*exec.ExitError](err); err == nil || ended {
		return nil
	}
	return exit.Errorf(exit.OSFile, "%s: %s", failure, exit.Reason(err))
}
