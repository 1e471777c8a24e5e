// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This module has the helpers that the other scripts share: requests, time formatting and HTML merging.

export const $ = (selector, root = document) => root.querySelector(selector);
export const $$ = (selector, root = document) => [...root.querySelectorAll(selector)];
export const values = (form) => new URLSearchParams(new FormData(form));

export function on(type, selector, handle) {
  document.addEventListener(type, (event) => {
    const target = event.target.closest?.(selector);
    if (target) handle(target, event);
  });
}

// request never throws. It returns status 0 if the server did not respond.
export async function request(url, body) {
  const options = body && { method: "POST", body, headers: { "X-Quorate-Key": localStorage.getItem("key") || "none" } };
  try {
    const response = await fetch(url, { ...options, signal: AbortSignal.timeout(body ? 60000 : 15000) });
    const html = response.headers.get("Content-Type")?.startsWith("text/html");
    return { ok: response.ok, status: response.status, html, text: await response.text() };
  } catch {
    return { ok: false, status: 0, text: "The node did not respond. Check the cluster status before you try again." };
  }
}

// act sends a request that needs the action key, and prompts for the password if the key has expired.
export async function act(url, body = new URLSearchParams()) {
  const answer = await request(url, body);
  if (answer.status !== 423) return answer;
  const dialog = $("#unlock");
  dialog.returnValue = "";
  dialog.showModal();
  await new Promise((resolve) => dialog.addEventListener("close", resolve, { once: true }));
  $("form", dialog).reset();
  return dialog.returnValue ? request(url, body) : answer;
}

// serial returns a function that runs task. Calls made while task is running cause one more run afterwards.
export function serial(task) {
  let running, again;
  return () => {
    again = true;
    running ??= (async () => {
      while (again) {
        again = false;
        await task();
      }
    })().finally(() => (running = null));
    return running;
  };
}

// Durations are computed from the node's clock, which may differ from the browser's.
let skew = 0;
export function setClock(nodeTime) {
  skew = nodeTime - Date.now();
  for (const t of $$("[data-heard]")) t.dateTime = new Date(nodeTime).toISOString();
}

const clockTime = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const dateTime = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" });
export const when = (date) => (date.toDateString() === new Date().toDateString() ? clockTime : dateTime).format(date);

function span(seconds) {
  const [size, unit] = [[86400, "days"], [3600, "h"], [60, "min"]].find(([size]) => seconds >= 2 * size) ?? [1, "s"];
  return `${Math.floor(seconds / size)} ${unit}`;
}

export function showTimes(root = document) {
  for (const t of $$("time[datetime]", root)) {
    const date = new Date(t.dateTime);
    const age = Math.round((Date.now() + skew - date) / 1000);
    const left = Math.max(0, -age);
    const text = { since: span(Math.max(0, age)), until: `${Math.floor(left / 60)}:${String(left % 60).padStart(2, "0")}` }[t.dataset.as] ?? when(date);
    if (t.textContent !== text) t.textContent = text;
  }
}

// Only HTML from the console's own server goes through this Trusted Types policy.
const trusted = window.trustedTypes?.createPolicy("parts", { createHTML: (html) => html });

export function parse(html) {
  const doc = new DOMParser().parseFromString(trusted?.createHTML(html) ?? html, "text/html");
  for (const e of $$("noscript", doc)) e.remove();
  showTimes(doc);
  return doc;
}

function words(element) {
  return $$("time", element).reduce((text, t) => text.replace(t.textContent, ""), element.textContent);
}

// merge updates a part of the page to match a freshly fetched copy. It preserves what the
// user has expanded, selected or typed.
export function merge(part, fresh, flash = true) {
  const before = new Map($$("[data-flash]", part).map((e) => [e, words(e)]));
  Idiomorph.morph(part, fresh, {
    callbacks: {
      beforeAttributeUpdated: (name) => !["open", "aria-busy"].includes(name),
      beforeNodeMorphed: (old, next) => !(old.id === next.id && old.matches?.("dialog :is(input, select, [role=alert]), [data-held]")),
    },
  });
  const glow = { boxShadow: "inset 0 0 0 2px #5b8cff" };
  for (const e of $$("[data-flash]", part)) {
    if (flash && before.get(e) !== words(e)) e.animate([glow, glow, glow, { boxShadow: "inset 0 0 0 2px transparent" }], 5000);
  }
}
