// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// The tests use these functions to inspect a page. Each check returns a description of the problems, or "".
window.probe ??= {
  top: () => [...document.querySelectorAll("dialog[open]")].pop() ?? document.body,
  text: (e) => (e?.innerText ?? "").replace(/\s+/g, " ").trim(),

  // find returns the enabled, visible control with the given label. If a dialog is open, it searches only the top
  // one.
  find(within, label) {
    const name = (e) => (e.labels?.length ? e.labels[0].firstChild.textContent.trim() : e.ariaLabel ?? this.text(e));
    return [...this.top().querySelectorAll(`${within} :is(a[href], button, summary, input, select, textarea)`)].find((e) =>
      e.checkVisibility() && !e.disabled && !e.ariaDisabled && !e.ariaBusy && (label.endsWith("*") ? name(e).startsWith(label.slice(0, -1)) : name(e) === label));
  },

  // aim scrolls an element into view and returns the coordinates to click.
  aim(e) {
    e.scrollIntoView({ block: "center" });
    const r = e.getClientRects()[0], x = r.x + r.width / 2, y = r.y + r.height / 2;
    if (!e.contains(document.elementFromPoint(x, y))) throw new Error("another element covers the control");
    this.missed = true;
    this.guard?.abort();
    this.guard = new AbortController();
    addEventListener("click", (click) => {
      this.missed = !e.contains(click.target) || Boolean(e.ariaDisabled);
      if (this.missed) click.preventDefault(), click.stopPropagation();
    }, { capture: true, once: true, signal: this.guard.signal });
    return [x, y];
  },

  layout() {
    scrollTo(0, 0);
    const wrong = [], page = document.documentElement, say = (what, e) => wrong.push(`${what}: ${e.outerHTML.slice(0, 120)}`);
    const shown = (selector) => [...this.top().querySelectorAll(selector)].filter((e) => e.checkVisibility() && e.getBoundingClientRect().width > 1);
    if (page.scrollWidth > page.clientWidth) wrong.push("the page scrolls sideways");
    if (document.querySelector("#verdict")?.getBoundingClientRect().bottom > innerHeight) wrong.push("the verdict is below the fold");
    for (const e of shown("p, h1, h2, dd, dt, td, th, pre, button, form, .card")) if (e.scrollWidth > e.clientWidth + 2) say("cut", e);
    const controls = shown("button, .button, .chip, summary, input, select, nav a").filter((e) => !e.closest(".submit")).map((e) => [e, e.getBoundingClientRect()]);
    controls.forEach(([e, r], i) => {
      if (Math.min(r.width, r.height) < 23.9) say("too small", e);
      if (controls.slice(0, i).some(([, o]) => Math.min(r.right, o.right) - Math.max(r.left, o.left) > 1 && Math.min(r.bottom, o.bottom) - Math.max(r.top, o.top) > 1)) say("overlaps", e);
    });
    return wrong.join("\n");
  },

  async accessibility() {
    const found = await axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], resultTypes: ["violations"], preload: false });
    return found.violations.map((v) => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`).join("\n");
  },

  // stale returns the IDs of the live parts that differ from a fresh load. It ignores times and charts.
  async stale() {
    const { parse } = await import("/assets/page.js");
    const fresh = parse(await (await fetch(location.href)).text());
    const shape = (e) => e.nodeType === Node.TEXT_NODE ? e.data.trim() : e.matches("time, svg") ? "" :
      `<${e.tagName} ${[...e.attributes].filter((a) => a.name !== "open").map((a) => a.name + a.value).sort()}>${[...e.childNodes].map(shape).join("")}`;
    return [...document.querySelectorAll("[data-live]")].filter((e) => shape(e) !== shape(fresh.getElementById(e.id))).map((e) => e.id).join();
  },
};
