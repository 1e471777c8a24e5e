// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/internal/limitedfile"
)

const (
	sessionUsage = "[{save|load|delete} NAME|pack [NAME]|update|list]"
	// A history session is a directory with the settings and, if the source was the live cluster, a report.
	sessionSettingsFile = "settings.json"
	sessionReportDir    = "report"
)

// sessionSettings is the stored form of the history level's settings.
type sessionSettings struct {
	Source   string           `json:"source"`
	Nodes    []string         `json:"nodes,omitempty"`
	From     time.Time        `json:"from,omitzero"`
	To       time.Time        `json:"to,omitzero"`
	Excluded []*regexp.Regexp `json:"excluded,omitempty"`
}

// manageSession saves the settings of the history level under a name, or acts on settings that were saved before.
func (x *historyState) manageSession(ctx context.Context, sh *shell, args []string) error {
	all := sh.userFile("XDG_CACHE_HOME", ".cache", "history-sessions")
	verb, name := argument(args, 0), cmp.Or(argument(args, 1), x.session)
	var err error
	switch {
	case verb == "":
		sh.io.Printf("current session: %s\n", cmp.Or(x.session, "none"))
	case all == "":
		err = errors.New("cannot determine where sessions are kept; set HOME")
	case verb == "list":
		err = listSessions(sh, all)
	case name == "":
		err = errors.New("there is no current session; save or load one first")
	case !words.Plain(name) || name[0] == '.':
		err = fmt.Errorf("%q is not a valid name; use letters, digits, _ and -", name)
	default:
		err = x.changeSession(ctx, sh, verb, filepath.Join(all, name))
	}
	if err != nil {
		return fmt.Errorf("history.session: %w", err)
	}
	return nil
}

func listSessions(sh *shell, all string) error {
	entries, err := os.ReadDir(all)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			sh.io.Printf("%s\n", e.Name())
		}
	}
	return nil
}

func (x *historyState) changeSession(ctx context.Context, sh *shell, verb, dir string) error {
	name := filepath.Base(dir)
	switch _, missing := os.Stat(dir); {
	case verb == "save" && missing == nil:
		return fmt.Errorf("%s exists; choose another name, or use 'session update' after loading it", name)
	case verb != "save" && missing != nil:
		return fmt.Errorf("%s does not exist; use 'session list' to list the sessions", name)
	}
	switch verb {
	case "save":
		err := x.saveSession(ctx, sh, dir)
		if err != nil {
			_ = os.RemoveAll(dir) // an incomplete session would block the name
		}
		return err
	case "update":
		return x.saveSession(ctx, sh, dir)
	case "load":
		return x.loadSession(dir)
	case "pack":
		if err := packDirectory(dir, dir+".tar.gz"); err != nil {
			return err
		}
		sh.info("the session is packed in %s.tar.gz", dir)
		return nil
	}
	if name == x.session {
		x.session, x.source, x.loaded = "", "", nil
	}
	return os.RemoveAll(dir)
}

// saveSession stores the settings in dir. The history of the live cluster is stored too, because it will change.
func (x *historyState) saveSession(ctx context.Context, sh *shell, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	source := x.source
	if source == "" {
		source = filepath.Join(dir, sessionReportDir)
		if err := os.RemoveAll(source); err != nil {
			return err
		}
		if err := x.collect(ctx, sh, source); err != nil {
			return err
		}
	}
	source, err := filepath.Abs(source)
	if err != nil {
		return err
	}
	text, err := json.Marshal(sessionSettings{Source: source, Nodes: x.nodes, From: x.from, To: x.to, Excluded: x.excluded})
	if err != nil {
		return err
	}
	if err := writeFile(filepath.Join(dir, sessionSettingsFile), string(text)+"\n"); err != nil {
		return err
	}
	return x.loadSession(dir)
}

func (x *historyState) loadSession(dir string) error {
	file := filepath.Join(dir, sessionSettingsFile)
	text, err := limitedfile.Read(file)
	if err != nil {
		return err
	}
	var s sessionSettings
	if err := json.Unmarshal(text, &s); err != nil {
		return fmt.Errorf("%s is damaged; delete the session: %w", file, err)
	}
	*x = historyState{
		session:  filepath.Base(dir),
		source:   s.Source,
		nodes:    s.Nodes,
		from:     s.From,
		to:       s.To,
		excluded: slices.DeleteFunc(s.Excluded, func(re *regexp.Regexp) bool { return re == nil }),
	}
	return nil
}
