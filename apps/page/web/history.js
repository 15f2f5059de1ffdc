// Renders the recent elections, votes and timed actions, in the order in which /data lists them.
import {bar, el, icon, moment, nothing, span, table} from "./elements.js";

const leaderless = "Not available in a leaderless group (kind membership).";

/** Renders the last four periods from left to right, with their leader and length. Widths show that on a log scale. */
function timeline(periods, {leader, live, now}) {
  const steps = periods.slice(0, 4).map((period, i) => {
    const lasted = Math.max(0, (i > 0 ? periods[i - 1].from_ms : now) - period.from_ms);
    const goesOn = i === 0 && live && period.leader === leader;
    const words = i === 0 && !goesOn ? "–" : lasted < 1000 ? "<\u00a01\u00a0s" : span(lasted * 1000);
    const name = period.leader ? period.leader_name : !period.known || (i === 0 && !live) ? "unknown" : "no leader";
    return el(`li${goesOn ? ".now" : ""}${period.leader ? "" : ".gap"}`,
              {"data-key": period.leader, title: `${name}, from ${moment(period.from_ms)}`,
               style: `flex-grow: ${Math.log10(10 + lasted)}`},
              el("bdi", name), el("span", words));
  });
  return el("ol.timeline", {"aria-label": "Recent leaders, and how long each led"}, steps.reverse());
}

/** `periods` is empty for a standby group, which gets no timeline because its leader need not be active. */
export function elections(all, coordinated, periods, present) {
  if (all.length === 0) return nothing(coordinated === false ? leaderless : "None so far.");
  const longest = Math.max(...all.map((election) => election.took_us), 1);
  const leaders = periods.length > 0 && timeline(periods, present);
  return [leaders, table("Elections", ["Time", "Leader, cause", "Duration"], all.map((election) =>
    el("tr", {"data-key": election.key},
       el("td.when", moment(election.began_ms)),
       el("th", {scope: "row"},
          el("bdi.name", election.leader_name || "no leader"),
          election.leader && el("span.aside", ` term\u00a0${election.term}`),
          el("div.aside", election.why)),
       el("td.number", span(election.took_us), bar(election.took_us / longest)))))];
}

const outcomes = {yes: ["good", "yes"], no: ["refused", "no"], timeout: ["warning", "timed out"],
                  lost: ["warning", "lost"], open: ["unknown", "open"]};
const answers = {yes: ["good", "good", "yes"], no: ["refused", "critical", "no"], gone: ["warning", "warning", "gone"],
                 unsynchronised: ["warning", "warning", "no (unsuitable clock)"]};

function ballots(poll) {
  const without = {open: "pending", yes: "not counted", no: "not counted"}[poll.outcome] || "no vote";
  const list = el("ul.ballots", {"aria-label": "Ballots"}, poll.ballots.map((ballot) => {
    const [tone, shape, word] = answers[ballot.answer] || ["unknown", "none", without];
    return el(`li.${tone}`, icon(shape), el("bdi", ballot.name), " ", el("span", word));
  }));
  const shown = poll.ballots.length < poll.electorate ? `${poll.ballots.length} of the` : "All";
  return poll.ballots.length <= 12 ? list : el("details", el("summary", `${shown} ${poll.electorate} ballots`), list);
}

function entry(poll, [tone, word], ...rest) {
  const count = `${poll.yes} yes, ${poll.no} no of ${poll.electorate} · needs ${poll.needed} yes` +
                (poll.kind === "consensus" ? " (unanimous)" : "");
  const details = [poll.needed !== null && count, poll.reason].filter(Boolean).join(" · ");
  return el("li.entry", {"data-key": poll.poll},
            el("h3", el("bdi", poll.topic === null ? "(topic hidden)" : poll.topic || "(no topic)"), " ", el(`span.badge.${tone}`, word)),
            poll.requester !== null &&
              el("p.aside", poll.opened_ms !== null && `${moment(poll.opened_ms)} · `, "requested by ", el("bdi", poll.requester)),
            details && el("p.aside", details),
            poll.outcome !== "yes" && poll.undecided.length > 0 &&
              el("p.aside", "No vote from ", el("bdi", poll.undecided.join(", "))),
            rest);
}

/** The state of a pending poll while the page has no live data. */
const unconfirmed = ["warning", "unknown"];

export function votes(all, coordinated, live) {
  if (all.length === 0) return nothing(coordinated === false ? leaderless : "None so far.");
  return el("ol", all.map((poll) => entry(
    poll, !live && poll.outcome === "open" ? unconfirmed : outcomes[poll.outcome], ballots(poll))));
}

const states = {armed: ["unknown", "agreed"], done: ["good", "done"], missed: ["critical", "missed"],
                lost: ["critical", "lost"], cancelled: ["refused", "cancelled"]};

/** Returns an action's colour class and status text. A yes vote does not show that the action has run. */
function stateOf(action, live) {
  if (!live && (action.state === "armed" || action.outcome === "open")) return unconfirmed;
  if (["lost", "missed"].includes(action.state) && action.members.some((each) => each.fate === "done")) {
    return ["critical", `partly ${action.state}`];
  }
  return states[action.state] || (action.outcome === "yes" ? states.armed : outcomes[action.outcome]);
}

function due({clock, due_ms: at}) {
  if (clock === "realtime" || clock === "tai") return `Due at ${moment(at)}${clock === "tai" ? " TAI" : ""}`;
  return `Due at ${(at / 1000).toFixed(1)}\u00a0s on the ${clock} clock`;
}

/** Renders how late each member ran a timed action, worst first. */
function lateness(action, live) {
  const hasFailed = (each) => ["missed", "lost"].includes(each.fate);
  const badness = (each) => (hasFailed(each) ? Infinity : each.lateness_us === null ? -1 : each.lateness_us);
  const all = [...action.members].sort((a, b) => badness(b) - badness(a) || 0);
  const longest = Math.max(...all.map((each) => each.lateness_us || 0), 1);
  const rows = all.map((each) => {
    const late = each.lateness_us === null ? "" : `${span(each.lateness_us)} late`;
    const missed = late ? `missed: ${span(each.lateness_us)}` : action.state === "armed" ? "will not act" : "missed";
    const words = {done: late, missed, cancelled: "cancelled", lost: "lost",
                   armed: live && action.state === "armed" ? "waiting" : "unknown"}[each.fate];
    return el(hasFailed(each) ? "tr.critical" : "tr", {"data-key": each.id, title: each.reason || null},
              el("th", {scope: "row"}, el("bdi", each.name)),
              el("td.plot", each.lateness_us !== null && bar(each.lateness_us / longest)),
              el("td.number", words));
  });
  const plot = (some) => table("How late each member was", ["Member", "Plot", "Lateness"], some, false);
  return el("div.lateness", plot(rows.slice(0, 7)),
            rows.length > 7 && el("details", el("summary", `${rows.length - 7} more`), plot(rows.slice(7))),
            el("p.aside", `Allowed lateness: ${span(action.tolerance_us)}`));
}

export function actions(all, coordinated, live) {
  if (all.length === 0) return nothing(coordinated === false ? leaderless : "None so far.");
  return el("ol", all.map((action) => entry(
    action, stateOf(action, live), el("p.due", due(action)),
    action.members.length === 0 || action.state === "cancelled" ? ballots(action)
      : [lateness(action, live), action.ballots.length > 0 && el("details", el("summary", "Ballots"), ballots(action))])));
}
