// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This module keeps the page up to date, and shows a warning if it loses contact with the server.

import { $, $$, merge, parse, request, serial, setClock, showTimes } from "./page.js";

const silence = 8000; // milliseconds; the server sends a heartbeat every 5 s
let stream, heard = Date.now(), dialled = 0, behind = false, shown = location.href;

export const refresh = serial(async () => {
  const url = location.href;
  const answer = await request(url);
  if (answer.status === 401) return location.reload();
  behind = !answer.html;
  if (behind || url !== location.href) return;
  const fresh = parse(answer.text);
  // A normal page and an error page cannot be merged. Reload the page instead,
  // unless reloading would discard the user's input.
  if (!$("#failed") !== !$("#failed", fresh) && !$("#editor, dialog[open]")) return location.reload();
  document.title = fresh.title;
  for (const part of $$("[data-live]")) {
    const next = fresh.getElementById(part.id);
    if (next) merge(part, next, url === shown);
  }
  shown = url;
});

// The go function switches to another view of the same page, and preserves the focus and
// the scroll position.
export function go(changes, base = location.href) {
  const url = new URL(base);
  for (const [name, value] of changes) value ? url.searchParams.set(name, value) : url.searchParams.delete(name);
  history.replaceState(null, "", url);
  return refresh();
}

function hear(event) {
  heard = Date.now();
  setClock(Number(event.data));
  $("#liveness").textContent = "live,";
  tick();
  if (event.type === "changed") document.dispatchEvent(new Event("cluster"));
  if (event.type === "changed" || behind || $("[data-poll]")) refresh();
}

function dial() {
  stream?.close();
  dialled = Date.now();
  stream = new EventSource("/events");
  stream.addEventListener("changed", hear);
  stream.addEventListener("beat", hear);
  stream.onerror = () => {
    stream.close();
    refresh(); // also detects whether the session has expired
  };
}

function tick() {
  const cut = Date.now() - heard > silence;
  $("#cut").hidden = !cut;
  document.body.classList.toggle("cut", cut);
  if (cut) $("#liveness").textContent = "as of";
  if (stream.readyState === EventSource.CLOSED ? Date.now() - dialled > 1500 : cut && Date.now() - dialled > silence) dial();
  showTimes();
}

export function start() {
  setClock(Number(document.body.dataset.now));
  dial();
  tick();
  setInterval(tick, 500);
  addEventListener("pagehide", () => stream.close());
}
