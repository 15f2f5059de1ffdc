// Polls /data and renders it. Stale data is always marked as not live.
//
// Control rooms run old browsers, so all scripts keep to ES2018 and to the APIs of Chrome 66 and Firefox 60.
import {el, moment, show} from "./elements.js";
import {figures, members, story, verdict} from "./glance.js";
import {actions, elections, votes} from "./history.js";
import {budgets} from "./budgets.js";
import {machines} from "./machines.js";
import {paths} from "./paths.js";
import {transfers} from "./transfers.js";
import {hasUserNodes, registry} from "./registry.js";
import {switchovers} from "./standby.js";

const pollInterval = 80;  // ms between requests, unless the page is hidden or requests keep failing
/** The server's data changes every second, so data that is unchanged for this many ms is stale. */
const longestSame = 3000;
/** A state is announced to screen readers only once it has lasted this many ms, so brief election steps are skipped. */
const untilSpoken = 1500;

/** fetch() rejects a URL with a password, which a relative URL would inherit from a kiosk's address. */
const dataUrl = new URL("data", `${location.protocol}//${location.host}${location.pathname}`).href;

let data = {};
let tag = null;  // the ETag of `data`
let revision = 0;  // counts the changes of `data`
let changedAt = performance.now();
let failures = 0;

async function poll() {
  const request = new AbortController();
  const timeout = setTimeout(() => request.abort(), 10000);
  try {
    const headers = tag ? {"If-None-Match": tag} : {};
    // Old browsers omit a proxy's password or cookie unless `credentials` is set.
    const response = await fetch(dataUrl, {headers, cache: "no-store", credentials: "same-origin",
                                           signal: request.signal});
    if (response.status !== 304) {
      const received = await response.json();
      if (!received.headline) throw new Error("the response is a proxy's error message");
      // Compare the time, because a proxy may remove the ETag or repeat a cached response.
      if (received.updated_ms !== data.updated_ms) changedAt = performance.now();
      data = received;
      ++revision;
      tag = response.headers.get("ETag");
    }
    failures = 0;
  } catch (error) {
    ++failures;
  }
  clearTimeout(timeout);
  setTimeout(poll, failures > 2 || document.hidden ? 1000 : pollInterval);
  render();
}

const hasDemoEnded = () => Boolean(data.story && data.story.ended);

/** Returns the data to show while the server does not respond, or after the demo has ended. */
function notLive() {
  const since = data.updated_ms ? ` The data below is from ${moment(data.updated_ms)} and may be out of date.` : "";
  const [headline, text] = hasDemoEnded()
    ? ["The demo has ended", "All members have left. The page shows the last known state."]
    : ["This page is not live", `The page's server (quorate page) is not responding.${since}`];
  const unknown = {leader: false, condition: "unknown", program: null};
  return {...data, live: false, health: "unknown", headline, problems: [{severity: "unknown", text}], leader: null,
          paths: [], transfers: [], standby: data.standby && {redundancy: "unknown"},
          members: (data.members || []).map((member) => ({...member, ...unknown}))};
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
  const acts = now.standby ? now.standby.active && ` ${now.standby.active} is active.`
                           : now.leader && ` ${now.leader.name} is the leader.`;
  const sentence = `${now.headline}.${acts || ""} ${now.problems.length > 0 ? now.problems[0].text : ""}`;
  if (sentence === toSpeak) return;
  toSpeak = sentence;
  clearTimeout(speaking);
  speaking = setTimeout(() => show("spoken", sentence), untilSpoken);
}

/** Renders or hides a panel. The first call appends it to the page. */
function panel(id, heading, isShown, view, ...facts) {
  if (!document.getElementById(id)) {
    const labelled = {"aria-labelledby": `${id}-heading`};
    document.getElementById("panels").append(el(
      id === "switchovers" ? "section.panel.wide" : "section.panel", labelled,
      el("h2", {id: `${id}-heading`}, heading), el("div", {id, tabindex: 0, role: "group", ...labelled})));
  }
  document.getElementById(id).parentNode.hidden = !isShown;
  part(id, view, ...facts);
}

/** Empty panels are hidden when switch-overs, budgets or state machines need the space. */
function panels(now) {
  const isStandby = Boolean(now.standby);
  const today = new Date().toDateString();  // forces a render at midnight, when yesterday's times gain a date
  const {votes: allVotes = [], actions: allActions = [], machines: allMachines = [], paths: allPaths = []} = now;
  const allBudgets = now.budgets || [];
  const hasRoom = !isStandby && allMachines.length === 0 && allBudgets.length === 0;
  panel("switchovers", "Switch-overs", isStandby, switchovers, now.switchovers || [], isStandby && now.registry.problem,
        today);
  panel("budgets", "Budgets", allBudgets.length > 0, budgets, allBudgets, now.live && now.quorum);
  panel("machines", "State machines", allMachines.length > 0, machines, allMachines);
  panel("elections", "Elections", true, elections, now.elections || [], now.coordinated,
        isStandby ? [] : now.timeline || [], {leader: now.leader && now.leader.id, live: now.live, now: now.updated_ms});
  panel("votes", "Votes", hasRoom || allVotes.length > 0, votes, allVotes, now.coordinated, now.live, today);
  panel("actions", "Timed actions", hasRoom || allActions.length > 0, actions, allActions, now.coordinated, now.live, today);
  const budgetPaths = allBudgets.map((budget) => budget.path);
  panel("registry", "Registry", hasRoom || hasUserNodes(now.registry, budgetPaths), registry, now.registry,
        now.data_hidden, budgetPaths);
  panel("transfers", "Transfers", (now.transfers || []).length > 0, transfers, now.transfers || []);
  panel("paths", "Network paths", allPaths.length > 0, paths, allPaths, now.paths_left_out);
  stackPanels();
}

/** A landscape screen has four columns. If there are more panels, the last ones share a column in twos. */
function stackPanels() {
  const shown = [...document.querySelectorAll(".panel")].filter((each) => !each.hidden);
  const narrow = shown.filter((each) => !each.classList.contains("wide"));
  const excess = 2 * shown.length - narrow.length - 4;
  narrow.forEach((each, i) => each.classList.toggle("half", i >= narrow.length - 2 * excess));
}

let rendered;
function render() {
  const served = failures < 2 && performance.now() - changedAt < longestSame;
  if (rendered === `${served} ${revision}` || (served && !data.headline)) return;
  rendered = `${served} ${revision}`;
  const now = served && !hasDemoEnded() ? data : notLive();
  document.body.dataset.health = now.health;
  document.body.dataset.live = now.live;
  document.body.dataset.standby = Boolean(now.standby);
  document.title = `${now.headline} · ${now.group || "Quorate"}`;
  document.getElementById("story").hidden = !now.story;
  document.getElementById("data-hidden").hidden = !now.data_hidden;
  show("group", now.group);
  show("pulse", el("span.dot"), now.live ? `Live · ${moment(now.updated_ms)}` : "Not live");
  show("verdict", verdict(now));
  show("figures", figures(now));
  part("story", story, now.story);
  part("members", members, now.members, now.leader, now.coordinated, Boolean(now.standby));
  panels(now);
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
system.addListener(paint);

paint();
poll();
setInterval(render, 250);  // detects stale data even while a request hangs
