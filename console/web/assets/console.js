// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This is the entry point. It handles login, menus, keyboard shortcuts and the history slider.

import { $, $$, on, request, values, when } from "./page.js";
import { go, start } from "./live.js";
import "./plan.js";

on("submit", "#login, #unlock form", async (form, event) => {
  event.preventDefault();
  const dialog = form.closest("dialog"), button = $(".primary", form);
  if (button.ariaBusy) return;
  button.ariaBusy = "true";
  $(".problem", form).textContent = "";
  const answer = await request(dialog ? "/unlock" : "/login", values(form));
  button.ariaBusy = null;
  if (!answer.ok) {
    $(".problem", form).textContent = answer.text;
    return form.password.select();
  }
  localStorage.setItem("key", answer.text);
  if (dialog) dialog.close("unlocked");
  else if (["/login", "/logout"].includes(location.pathname)) location.assign("/");
  else location.reload();
});
on("submit", "#logout", () => localStorage.removeItem("key"));

on("click", "[data-open]", (button) => document.getElementById(button.dataset.open).showModal());
on("click", "[data-close]", (button) => button.closest("dialog").close());
on("click", "a[data-soft]", (a, event) => {
  if (event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  go([], a.href);
});
on("submit", "form[data-soft]", (form, event) => {
  event.preventDefault();
  go(values(form));
});
for (const type of ["click", "focusin"]) {
  on(type, "html", (_, event) => $$(".menu[open]").forEach((menu) => (menu.open = menu.contains(event.target) || Boolean($("dialog[open]")))));
}

for (const select of $$("[data-setting]")) select.value = localStorage.getItem(select.dataset.setting) ?? "";
on("change", "[data-setting]", (select) => {
  localStorage.setItem(select.dataset.setting, select.value);
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
});

on("input", "#moment", (slider) => {
  const seconds = slider.dataset.times.split(" ")[slider.value];
  slider.dataset.held = ""; // keeps live updates from moving the slider while the user drags it
  slider.ariaValueText = $("#slider output").textContent = seconds ? when(new Date(seconds * 1000)) : "now";
});
on("change", "#moment", async (slider) => {
  await go([["at", decodeURIComponent(slider.dataset.names.split(" ")[slider.value] ?? "")]]);
  delete slider.dataset.held;
});

const places = { s: "/", h: "/history", w: "/whatif", n: "/nodes", f: "/fencing" };
let lastKey;

function shortcut(event) {
  const before = lastKey, menu = $(".menu[open]");
  lastKey = null;
  if ($("dialog[open]") || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "Escape" && menu) {
    $("summary", menu).focus();
    menu.open = false;
  }
  if (localStorage.getItem("keys") || event.target.matches("input, select, textarea")) return;
  lastKey = event.key;
  if (before === "g" && places[event.key]) location.assign(places[event.key]);
  else if (event.key === "/") $("#find").focus();
  else if (event.key === "?") $("#settings").showModal();
  else return;
  event.preventDefault();
}

// The action key, which allows changes, expires after 15 minutes without user input.
// Automatic page updates do not extend its lifetime.
let reported = 0;

function active() {
  if (Date.now() - reported < 60000) return;
  reported = Date.now();
  request("/active", new URLSearchParams());
}

if (!$("#login")) {
  start();
  addEventListener("keydown", shortcut);
  addEventListener("keydown", active);
  addEventListener("pointerdown", active);
}
