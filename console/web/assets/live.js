// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Keeps the page equal to a fresh load, and says so when it cannot.

import { $, $$, merge, parse, request, serial, setClock, showTimes } from "./page.js";

const silence = 8000; // the server beats every 5 s
let stream, heard = Date.now(), dialled = 0, behind = false, shown = location.href;

export const refresh = serial(async () => {
  const url = location.href;
  const answer = await request(url);
  if (answer.status === 401) return location.reload();
  behind = !answer.html;
  if (behind || url !== location.href) return;
  const fresh = parse(answer.text);
  // Between a page and its error there is nothing to merge. What was typed is never thrown away.
  if (!$("#failed") !== !$("#failed", fresh) && !$("#editor, dialog[open]")) return location.reload();
  document.title = fresh.title;
  for (const part of $$("[data-live]")) {
    const next = fresh.getElementById(part.id);
    if (next) merge(part, next, url === shown);
  }
  shown = url;
});

// go shows another view of the same page, and keeps focus and scroll.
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
    refresh(); // which finds out whether the session is over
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
