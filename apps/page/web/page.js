// Polls /data and renders it. Stale data is always marked as not live.
import {el, moment, show} from "./elements.js";
import {figures, members, story, verdict} from "./glance.js";
import {actions, elections, votes} from "./history.js";
import {registry} from "./registry.js";

const pollInterval = 80;  // ms between requests, unless the page is hidden or requests keep failing
/** The server's data changes every second, so data that is unchanged for this many ms is stale. */
const longestSame = 3000;
/** A state is announced to screen readers only once it has lasted this many ms, so brief election steps are skipped. */
const untilSpoken = 1500;

let data = {};
let tag = null;  // the ETag of `data`
let changedAt = performance.now();
let failures = 0;

async function poll() {
  try {
    const headers = tag ? {"If-None-Match": tag} : {};
    const response = await fetch("data", {headers, cache: "no-store", signal: AbortSignal.timeout(10000)});
    if (response.status !== 304) {
      data = await response.json();
      tag = response.headers.get("ETag");
      changedAt = performance.now();
    }
    failures = 0;
  } catch {
    ++failures;
  }
  setTimeout(poll, failures > 2 || document.hidden ? 1000 : pollInterval);
  render();
}

/** Returns the data to show while the server does not respond, or after the demo has ended. */
function notLive() {
  const since = data.updated_ms ? ` The data below is from ${moment(data.updated_ms)} and may be out of date.` : "";
  const [headline, text] = data.story?.ended
    ? ["The demo has ended", "All members have left. The page shows the last known state."]
    : ["This page is not live", `The page's server (quorate page) is not responding.${since}`];
  return {...data, live: false, health: "unknown", headline, problems: [{severity: "unknown", text}], leader: null,
          members: data.members?.map((member) => ({...member, leader: false, condition: "unknown"}))};
}

const shownFrom = new Map();
/** Renders `view(...facts)` into element `id`, unless that element was last rendered from the same `facts`. */
function part(id, view, ...facts) {
  const text = JSON.stringify(facts);
  if (shownFrom.get(id) !== text) show(id, view(...facts));
  shownFrom.set(id, text);
}

let toSpeak = "";
let speaking;
function speak(now) {
  const leads = now.leader ? ` ${now.leader.name} is the leader.` : "";
  const sentence = `${now.headline}.${leads} ${now.problems[0]?.text ?? ""}`;
  if (sentence === toSpeak) return;
  toSpeak = sentence;
  clearTimeout(speaking);
  speaking = setTimeout(() => show("spoken", sentence), untilSpoken);
}

let rendered;
function render() {
  const served = failures < 2 && performance.now() - changedAt < longestSame;
  if (rendered === `${served} ${tag}` || (served && !data.headline)) return;
  rendered = `${served} ${tag}`;
  const now = served && !data.story?.ended ? data : notLive();
  document.body.dataset.health = now.health;
  document.body.dataset.live = now.live;
  document.title = `${now.headline} · ${now.group || "Quorate"}`;
  document.getElementById("story").hidden = !now.story;
  show("group", now.group);
  show("pulse", el("span.dot"), now.live ? `Live · ${moment(now.updated_ms)}` : "Not live");
  show("verdict", verdict(now));
  show("figures", figures(now));
  part("story", story, now.story);
  part("members", members, now.members ?? [], now.leader, now.coordinated);
  part("elections", elections, now.elections ?? [], now.coordinated, now.leader?.id, now.updated_ms);
  const today = new Date().toDateString();  // forces a render at midnight, when yesterday's times gain a date
  part("votes", votes, now.votes ?? [], now.coordinated, today);
  part("actions", actions, now.actions ?? [], now.coordinated, today);
  part("registry", registry, now.registry);
  speak(now);
}

// The theme comes from the URL (?theme=dark), or else from the system setting. The button updates the URL.
const button = document.getElementById("theme");
const system = matchMedia("(prefers-color-scheme: dark)");
function paint() {
  const chosen = new URLSearchParams(location.search).get("theme");
  const dark = chosen ? chosen === "dark" : system.matches;
  document.documentElement.dataset.theme = dark ? "dark" : "light";
  button.setAttribute("aria-pressed", dark);
}
button.addEventListener("click", () => {
  history.replaceState(null, "", `?theme=${document.documentElement.dataset.theme === "dark" ? "light" : "dark"}`);
  paint();
});
system.addEventListener("change", paint);

paint();
poll();
setInterval(render, 250);  // detects stale data even while a request hangs
