// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This module keeps the page up to date. It polls if no events arrive, for example because a proxy buffers them, and
// it shows a warning if it loses contact with the server.

import { $, $$, merge, parse, request, serial, setClock, showTimes } from "./page.js";

const silence = 8000; // milliseconds; the server sends a heartbeat every 5 s
const pollAfter = 5500, redialAfter = 30000;
let stream, heard = Date.now(), streamed = heard, polled = 0, nodeTime = 0, dialled = 0, behind = false, shown = location.href;

export const refresh = serial(async () => {
  const url = location.href;
  const answer = await request(url);
  if (answer.status === 401) return location.reload();
  behind = !answer.html;
  if (behind || url !== location.href) return;
  const fresh = parse(answer.text);
  if (polling() && contact(Number(fresh.body.dataset.now))) document.dispatchEvent(new Event("cluster"));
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

const polling = () => Date.now() - streamed > pollAfter;

// contact records a sign of life from the node. It returns false if the time is missing.
function contact(time) {
  if (!time) return false;
  heard = Date.now();
  setClock((nodeTime = time));
  return true;
}

function hear(event) {
  if (polling() && Number(event.data) <= nodeTime) return; // a proxy has held this event back
  contact(Number(event.data));
  streamed = heard;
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
  $("#liveness").textContent = cut || !nodeTime ? "as of" : polling() ? "polling, as of" : "live,";
  $("#age").hidden = cut || !polling();
  if (polling() && Date.now() - polled > pollAfter - 1500) {
    polled = Date.now();
    refresh();
  }
  const wait = stream.readyState === EventSource.CLOSED ? 1500 : cut ? silence : redialAfter;
  if (Date.now() - dialled > wait && (polling() || stream.readyState === EventSource.CLOSED)) dial();
  showTimes();
}

export function start() {
  setClock(Number(document.body.dataset.now));
  dial();
  tick();
  setInterval(tick, 500);
  addEventListener("pagehide", () => stream.close());
}
