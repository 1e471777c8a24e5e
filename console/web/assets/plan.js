// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// This module implements the plan dialog, which previews every action, and the forms that open it.

import { $, $$, act, merge, on, parse, request, serial, values } from "./page.js";
import { refresh } from "./live.js";

const dialog = $("#plan");
const form = () => $("form", dialog);
const hold = 2000; // milliseconds for which a plan cannot be applied after it changes unexpectedly
let query, shownFor, heldUntil = 0, applying = false, leave = false;

function tell(text) {
  ($("dialog[open] #plan-problem") ?? $("#complaint")).textContent = text;
  if (text && !dialog.open) $("#complaint").scrollIntoView({ block: "nearest" });
}

function replace(html) {
  form().replaceWith($("form", parse(html)));
  if (!dialog.open) dialog.showModal();
  ($("[autofocus]", dialog) ?? $("#plan-title")).focus();
}

// asked returns the request together with the values selected in the dialog.
function asked(selector) {
  const all = new URLSearchParams(query);
  for (const field of $$(selector, dialog)) all.set(field.name, field.value);
  return all;
}

async function working(button, task) {
  if (button.ariaBusy || document.body.matches(".cut")) return;
  button.ariaBusy = "true";
  tell("");
  await task().finally(() => (button.ariaBusy = null));
}

async function open(wanted) {
  const answer = await request("/plan", wanted);
  if (!answer.ok) return tell(answer.text);
  [query, heldUntil] = [wanted, 0];
  replace(answer.text);
  shownFor = String(asked("[data-replan]"));
}

const follow = serial(async () => {
  if (!dialog.open || applying) return;
  const current = form(), { job, digest } = current.dataset, body = asked("[data-replan]");
  const answer = await (job ? request(`/job?id=${job}`) : request("/plan", body));
  if (current !== form() || applying) return;
  if (!answer.ok) return tell(answer.text);
  const fresh = $("form", parse(answer.text));
  const surprise = !job && fresh.dataset.digest !== digest && String(body) === shownFor;
  if (surprise) {
    heldUntil = Date.now() + hold;
    setTimeout(() => Date.now() >= heldUntil && $("#plan-apply")?.removeAttribute("aria-disabled"), hold + 20);
    if (!$("#plan-problem").textContent) tell("The cluster changed in the meantime. This is the new plan.");
  }
  if (!job && Date.now() < heldUntil) $("#plan-apply", fresh).ariaDisabled = "true";
  shownFor = String(body);
  merge(current, fresh, surprise);
});

async function apply() {
  const body = asked("[name]");
  body.set("digest", form().dataset.digest);
  applying = true;
  const answer = await act("/apply", body);
  applying = false;
  if (answer.ok) {
    leave = Boolean($("#editor")) || (query.get("do") === "delete" && location.pathname === "/service") || query.get("do") === "whatif";
    replace(answer.text);
  } else {
    tell(answer.text);
  }
  follow();
}

async function send(url, body) {
  const answer = await act(url, body);
  if (!answer.ok) return tell(answer.text);
  dialog.close();
  await refresh();
}

document.addEventListener("cluster", follow);
on("change", "[data-replan]", follow);
on("click", "[data-plan]", (button) => working(button, () => open(new URLSearchParams(button.dataset.plan))));
on("click", "[data-post]", (button) => working(button, () => send(button.dataset.post)));
on("submit", "[data-send]", (f, event) => {
  event.preventDefault();
  working($("button", f), () => send(f.action, values(f)));
});
on("submit", "#plan form", (_, event) => {
  event.preventDefault();
  if (Date.now() >= heldUntil) working($("#plan-apply"), apply);
});
dialog?.addEventListener("close", () => {
  const next = { resource: `/service?id=${encodeURIComponent(query.get("id"))}`, node: "/nodes", options: "/edit?form=options" }[query.get("form")];
  if (leave) location.assign(next ?? "/");
  else if (!document.activeElement.closest("main")) $("#main").focus(); // the button that opened the dialog no longer exists
});

// check shows validation errors next to the fields that the user has edited. If the
// argument all is true, it shows them next to every field.
const touched = new Set();
let checks = 0, typing;

async function check(all) {
  const number = ++checks;
  const answer = await request("/check", values($("#editor")));
  if (!answer.ok || (number !== checks && !all)) return;
  const problems = JSON.parse(answer.text);
  for (const field of $$("#editor [aria-describedby]")) {
    if (all) touched.add(field);
    const problem = (touched.has(field) && problems[field.name]) || "";
    field.ariaInvalid = problem ? "true" : null;
    $(".problem", field.parentElement).textContent = problem;
  }
}

function reveal(field) {
  field.closest("details")?.setAttribute("open", "");
  field.parentElement.hidden = false;
  field.focus();
}

on("input", "#editor [aria-describedby]", (field) => {
  touched.add(field);
  clearTimeout(typing);
  typing = setTimeout(check, 400);
});
on("input", "[data-search]", (box) => {
  for (const f of $$(".field", box.parentElement)) f.hidden = !f.textContent.toLowerCase().includes(box.value.toLowerCase());
});
on("submit", "#editor", (f, event) => {
  event.preventDefault();
  working($("#submit button"), async () => {
    await check(true);
    const wrong = $("[aria-invalid]", f);
    return wrong ? reveal(wrong) : open(values(f));
  });
});
