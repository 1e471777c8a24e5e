// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/quorate/quorate/test/e2e/lab"
)

// waitTimeout is generous because the machine may be busy. Tests that measure speed have their own limits.
const waitTimeout = 40 * time.Second

type size struct {
	name          string
	width, height int64
}

var (
	phone = size{"phone", 390, 844}
	desk  = size{"desk", 1366, 768}
	sizes = []size{phone, {"tablet", 768, 1024}, desk, {"wide", 1920, 1080}}
)

// startProxy starts an HTTP proxy that connects only to the nodes' consoles, and returns its URL.
func startProxy(t *testing.T, l *lab.Lab) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := l.ByName(strings.TrimSuffix(r.Host, ":7630"))
		if n == nil {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		far, err := l.Dial(r.Context(), n, 7630)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer far.Close()
		near, _, _ := http.NewResponseController(w).Hijack()
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { io.Copy(near, far); near.Close() }()
		io.Copy(far, near)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func startBrowser(t *testing.T, l *lab.Lab) context.Context {
	ctx, stop := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath("chromium"), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.IgnoreCertErrors,
		chromedp.ProxyServer(startProxy(t, l)), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("force-prefers-reduced-motion", true))...)
	ctx, cancel := chromedp.NewContext(ctx)
	t.Cleanup(func() { cancel(); stop() })
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	return ctx
}

// A tab is a browser tab. Like a user, it finds controls by their labels.
type tab struct {
	*cluster
	ctx      context.Context
	size     size
	keyboard bool
}

func (c *cluster) newTab() *tab {
	ctx, cancel := chromedp.NewContext(c.browser)
	b := &tab{cluster: c, ctx: ctx, size: desk, keyboard: os.Getenv("CONSOLE_KEYBOARD") != ""}
	if os.Getenv("CONSOLE_PHONE") != "" {
		b.size = phone
	}
	c.t.Cleanup(cancel)
	c.must(chromedp.Do(ctx))
	b.resize(b.size)
	return b
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	b.must(chromedp.Do(ctx, steps...))
}

func (b *tab) resize(s size) { b.do(chromedp.EmulateViewport(s.width, s.height)) }

// evalJS evaluates a JavaScript expression in a fully loaded page. The arguments
// are inserted into the expression as JSON.
func evalJS[T any](b *tab, format string, args ...any) (T, error) {
	quoted := make([]any, len(args))
	for i, a := range args {
		text, _ := json.Marshal(a)
		quoted[i] = string(text)
	}
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	const loaded = `if (document.readyState !== "complete") throw new Error("loading");`
	return chromedp.Run(ctx, chromedp.Evaluate[T](loaded+b.probe+fmt.Sprintf(format, quoted...), chromedp.EvalAwaitPromise))
}

// awaitJS evaluates a JavaScript expression in the page, and retries until the expression no
// longer throws an exception.
func awaitJS[T any](b *tab, format string, args ...any) (v T) {
	b.t.Helper()
	lab.Until(b.t, waitTimeout, fmt.Sprint(format, args), func() (err error) {
		if v, err = evalJS[T](b, format, args...); err != nil {
			text, _ := evalJS[string](b, "probe.text(probe.top())")
			return fmt.Errorf("%w; the page shows: %.1500s", err, text)
		}
		return nil
	})
	return v
}

// awaitText waits until the text of an element matches all patterns. A pattern that
// begins with ! must not match.
func (b *tab) awaitText(selector string, patterns ...string) time.Duration {
	b.t.Helper()
	return lab.Until(b.t, waitTimeout, selector, func() error {
		text, err := evalJS[string](b, "probe.text(document.querySelector(%s))", selector)
		for _, p := range patterns {
			if plain, not := strings.CutPrefix(p, "!"); err == nil && regexp.MustCompile(plain).MatchString(text) == not {
				if text == "" {
					page, _ := evalJS[string](b, "location.href + ' ' + probe.text(document.body)")
					text = "nothing, on the page " + page
				}
				err = fmt.Errorf("pattern %q is not satisfied by: %.2500s", p, text)
			}
		}
		return err
	})
}

// visit opens a page on a node, and logs in as hacluster if necessary.
func (b *tab) visit(node int, path string) {
	b.t.Helper()
	b.do(chromedp.Navigate(fmt.Sprintf("https://node%d:7630%s", node, path)))
	if awaitJS[bool](b, `!!document.querySelector("#login")`) {
		b.login("hacluster")
	}
}

func (b *tab) login(name string) {
	b.t.Helper()
	b.fill("", "Name", name)
	b.fill("", "Password", password)
	b.press("", "Log in")
	b.awaitText("header", name, "live,")
}

// tabTo presses the Tab key until the given control has the focus. It then
// checks that the focus is visible.
func (b *tab) tabTo(within, label string) {
	b.t.Helper()
	for range 200 {
		if awaitJS[bool](b, `probe.find(%s, %s).isSameNode(document.activeElement)`, within, label) {
			if awaitJS[string](b, `getComputedStyle(document.activeElement).outlineStyle`) == "none" {
				b.t.Errorf("the focus on %q is not visible", label)
			}
			return
		}
		b.do(chromedp.KeyEvent(kb.Tab))
	}
	b.t.Fatalf("Tab does not reach %q", label)
}

// press activates a control. A label that ends with * matches by prefix.
func (b *tab) press(within, label string) {
	b.t.Helper()
	if b.keyboard {
		b.tabTo(within, label)
		b.do(chromedp.KeyEvent(kb.Enter))
		return
	}
	// A live update of the page might move the control just before the click. If the click misses the control, a
	// script in the page discards the click, and this loop tries again.
	lab.Until(b.t, waitTimeout, "a click on "+label, func() error {
		at := awaitJS[[]float64](b, `probe.aim(probe.find(%s, %s))`, within, label)
		b.do(chromedp.MouseClickXY(at[0], at[1]))
		if awaitJS[bool](b, `probe.missed === true`) {
			return errors.New("the control keeps moving")
		}
		return nil
	})
}

func (b *tab) focus(within, label string) {
	b.t.Helper()
	if b.keyboard {
		b.tabTo(within, label)
	}
	awaitJS[bool](b, `(e => (e.focus(), e.select?.(), true))(probe.find(%s, %s))`, within, label)
}

func (b *tab) fill(within, label, text string) {
	b.t.Helper()
	b.focus(within, label)
	b.do(chromedp.KeyEvent(text))
}

func (b *tab) choose(label, option string) {
	b.t.Helper()
	b.focus("", label)
	steps := awaitJS[int](b, `(e => [...e.options].find(o => o.text === %s).index - e.selectedIndex)(document.activeElement)`, option)
	b.do(chromedp.KeyEvent(strings.Repeat(kb.ArrowDown, max(0, steps)) + strings.Repeat(kb.ArrowUp, max(0, -steps))))
}

// apply presses a button in the plan dialog and waits until the job is done.
func (b *tab) apply(label string) {
	b.t.Helper()
	b.press("", label)
	b.awaitText("#plan", `Done\.`)
}

// download downloads the target of a link on the page.
func (b *tab) download(label string) []byte {
	b.t.Helper()
	text := awaitJS[string](b, `fetch(probe.find("", %s).href).then(r => r.arrayBuffer()).then(a => btoa(Array.from(new Uint8Array(a), c => String.fromCharCode(c)).join("")))`, label)
	data, err := base64.StdEncoding.DecodeString(text)
	b.must(err)
	return data
}

// accessibilityTree returns the roles and names that the page exposes to a screen reader.
func (b *tab) accessibilityTree() string {
	tree, err := chromedp.Call(b.ctx, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
	b.must(err)
	var text strings.Builder
	for _, n := range tree.Nodes {
		if !n.Ignored && n.Name != nil && n.Role != nil {
			fmt.Fprintf(&text, "%s %s\n", n.Role.Value, n.Name.Value)
		}
	}
	return text.String()
}

// auditPage checks the layout of the current page at every screen size, and its accessibility in both themes.
func (b *tab) auditPage(name string) {
	b.t.Helper()
	awaitJS[bool](b, `probe.stale().then(ids => { if (ids) throw new Error("these parts differ from a fresh load: " + ids); return true })`)
	if b.axe != "" && !awaitJS[bool](b, `!!window.axe`) {
		_, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](b.axe+";true"))
		b.must(err)
	}
	for _, s := range sizes {
		b.resize(s)
		for _, theme := range []string{"dark", "light"} {
			wrong := awaitJS[string](b, `document.documentElement.dataset.theme = %s, probe.layout()`, theme)
			sample := s == desk && theme == "light" || s == phone && theme == "dark"
			if b.axe != "" {
				wrong += awaitJS[string](b, `probe.accessibility()`)
			}
			if wrong != "" {
				b.t.Errorf("%s, %s, %s: %s", name, s.name, theme, wrong)
			}
			if dir := os.Getenv("CONSOLE_PICTURES"); dir != "" && sample {
				awaitJS[bool](b, `document.getAnimations().forEach(a => a.cancel()), true`)
				picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
				b.must(errors.Join(err, os.WriteFile(filepath.Join(dir, name+"-"+s.name+".png"), picture, 0o644)))
			}
		}
	}
	b.resize(b.size)
}
