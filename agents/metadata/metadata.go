// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package metadata

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/savedtext"
	"github.com/quorate/quorate/internal/value"
)

// MaxSize is the maximum size of an agent's metadata in bytes.
const MaxSize = 1 << 20

// maxDepth is the maximum nesting depth of elements in an agent's metadata.
const maxDepth = 64

// Errors returned by Parse.
var (
	// ErrTooBig means that the metadata is larger than MaxSize.
	ErrTooBig = errors.New("metadata: the agent's metadata is larger than the limit of 1 MiB")
	// ErrNotMetadata means that the document's root element is not resource-agent.
	ErrNotMetadata = errors.New("metadata: the root element of the agent's metadata is not resource-agent")
)

// An Agent holds parsed agent metadata, including the supported parameters and actions.
type Agent struct {
	Name       string
	OCFVersion string // OCF version that the metadata declares: 1.0 or 1.1
	Short      string
	Long       string
	Parameters []Parameter
	Actions    []Action
}

// A Parameter is an instance attribute that an agent supports.
type Parameter struct {
	Name       string
	Short      string
	Long       string
	Type       string
	Default    string
	Required   bool
	Unique     bool // also set if the parameter is in a unique group
	Reloadable bool
	Private    bool // the value is a secret; guessed from the name if the agent marks no parameter as private
	Deprecated bool
}

// An Action is an operation that an agent supports.
type Action struct {
	Name      string
	Role      string
	Depth     string
	Timeout   time.Duration
	Interval  time.Duration
	Automatic bool // fence agents only: the action must run when a node joins
	OnTarget  bool
}

type xmlText struct {
	Lang string `xml:"lang,attr"`
	Text string `xml:",chardata"`
}

type xmlAgent struct {
	XMLName   xml.Name
	Name      string    `xml:"name,attr"`
	ShortAttr string    `xml:"shortdesc,attr"`
	Version   string    `xml:"version"`
	Short     []xmlText `xml:"shortdesc"`
	Long      []xmlText `xml:"longdesc"`
	Params    []struct {
		Name        string    `xml:"name,attr"`
		Unique      string    `xml:"unique,attr"`
		UniqueGroup string    `xml:"unique-group,attr"`
		Required    string    `xml:"required,attr"`
		Reloadable  string    `xml:"reloadable,attr"`
		Private     string    `xml:"private,attr"`
		Deprecated  string    `xml:"deprecated,attr"`
		DeprecatedE *struct{} `xml:"deprecated"`
		Short       []xmlText `xml:"shortdesc"`
		Long        []xmlText `xml:"longdesc"`
		Content     struct {
			Type    string `xml:"type,attr"`
			Default string `xml:"default,attr"`
		} `xml:"content"`
	} `xml:"parameters>parameter"`
	Actions []struct {
		Name      string `xml:"name,attr"`
		Role      string `xml:"role,attr"`
		Depth     string `xml:"depth,attr"`
		Timeout   string `xml:"timeout,attr"`
		Interval  string `xml:"interval,attr"`
		Required  string `xml:"required,attr"` // older name of the "automatic" attribute
		Automatic string `xml:"automatic,attr"`
		OnTarget  string `xml:"on_target,attr"`
	} `xml:"actions>action"`
}

// Parse parses an agent's metadata.
func Parse(text []byte) (Agent, error) {
	if len(text) > MaxSize {
		return Agent{}, ErrTooBig
	}
	text, err := savedtext.XML(text)
	if err != nil {
		return Agent{}, fmt.Errorf("metadata: %w", err)
	}
	if err := checkDepth(text); err != nil {
		return Agent{}, err
	}
	var x xmlAgent
	if err := xml.Unmarshal(text, &x); err != nil {
		return Agent{}, fmt.Errorf("metadata: %w", err)
	}
	if x.XMLName.Local != "resource-agent" {
		return Agent{}, ErrNotMetadata
	}
	return x.agent(), nil
}

// ToUTF8 converts metadata from its declared encoding to valid UTF-8.
func ToUTF8(text string) string {
	if converted, err := savedtext.XML([]byte(text)); err == nil { // otherwise Parse reports the error
		text = string(converted)
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

func checkDepth(text []byte) error {
	d := xml.NewDecoder(bytes.NewReader(text))
	depth := 0
	for {
		tok, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("metadata: %w", err)
		}
		switch tok.(type) {
		case xml.StartElement:
			depth++
			if depth > maxDepth {
				return fmt.Errorf("metadata: elements are nested more than %d levels deep", maxDepth)
			}
		case xml.EndElement:
			depth--
		}
	}
}

func (x xmlAgent) agent() Agent {
	a := Agent{
		Name: x.Name, OCFVersion: strings.TrimSpace(x.Version),
		Short: pickTranslation(x.Short), Long: pickTranslation(x.Long),
	}
	if a.Short == "" {
		a.Short = x.ShortAttr
	}
	marks := false
	for _, p := range x.Params {
		marks = marks || isTrue(p.Private)
	}
	for _, p := range x.Params {
		a.Parameters = append(a.Parameters, Parameter{
			Name: p.Name, Short: pickTranslation(p.Short), Long: pickTranslation(p.Long),
			Type: p.Content.Type, Default: p.Content.Default,
			Required: isTrue(p.Required), Unique: isTrue(p.Unique) || p.UniqueGroup != "",
			Reloadable: isTrue(p.Reloadable), Private: isTrue(p.Private) || !marks && hasSecretName(p.Name),
			Deprecated: isTrue(p.Deprecated) || p.DeprecatedE != nil,
		})
	}
	for _, c := range x.Actions {
		a.Actions = append(a.Actions, Action{
			Name: c.Name, Role: c.Role, Depth: c.Depth,
			Timeout: parseDuration(c.Timeout), Interval: parseDuration(c.Interval),
			Automatic: isTrue(c.Automatic) || isTrue(c.Required), OnTarget: isTrue(c.OnTarget),
		})
	}
	return a
}

// Modern reports whether the agent follows OCF 1.1 or later.
func (a Agent) Modern() bool { return a.OCFVersion >= "1.1" }

// ReloadAction returns the action that makes the agent apply changed parameters without a
// restart, or "" if the agent has no such action. Before OCF 1.1, the action was called
// "reload". Since OCF 1.1, it is called "reload-agent", and "reload" makes the service
// reread its own configuration.
func (a Agent) ReloadAction() string {
	switch {
	case a.Supports("reload-agent"):
		return "reload-agent"
	case a.Supports("reload") && !a.Modern():
		return "reload"
	}
	return ""
}

// hasSecretName reports whether a parameter's name suggests that it holds a secret.
func hasSecretName(name string) bool {
	return name == "passwd" || name == "password" || name == "user"
}

// Supports reports whether the metadata lists the action.
func (a Agent) Supports(action string) bool {
	for _, c := range a.Actions {
		if c.Name == action {
			return true
		}
	}
	return false
}

// HasParameter reports whether the metadata lists the parameter.
func (a Agent) HasParameter(name string) bool {
	for _, p := range a.Parameters {
		if p.Name == name {
			return true
		}
	}
	return false
}

// pickTranslation chooses one of the translations of a description. It prefers English, then a text
// without a language attribute, then the first text.
func pickTranslation(ts []xmlText) string {
	best := ""
	for _, want := range []string{"en", ""} {
		for _, t := range ts {
			if t.Lang == want || want != "" && strings.HasPrefix(t.Lang, want) {
				return strings.TrimSpace(t.Text)
			}
		}
	}
	if len(ts) > 0 {
		best = strings.TrimSpace(ts[0].Text)
	}
	return best
}

// isTrue reports whether an attribute value means true.
func isTrue(s string) bool { return value.True(strings.TrimSpace(s)) }

// parseDuration parses a duration and returns 0 if it is invalid.
func parseDuration(s string) time.Duration {
	d, _ := value.Duration(s)
	return d
}
