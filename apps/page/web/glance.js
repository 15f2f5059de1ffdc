// Renders the summary at the top of the page: the group's health, leader, failure tolerance and members.
import {address, el, figure, icon, moment} from "./elements.js";
import {isTieBreakerMark, programStanding, programs, restarts} from "./standby.js";

export function verdict({health, headline, problems}) {
  return [
    el("span.sign", icon(health)),
    el("div",
       el("h2", {id: "headline"}, headline),
       problems.length > 0 && el("ul", {id: "problems", tabindex: 0}, problems.map((problem) => el("li", problem.text)))),
  ];
}

function leadership({coordinated, leader, term}) {
  if (!coordinated) return figure("leader", "Leader", "–", "leaderless group");
  if (!leader) return figure("leader", "Leader", "none", "no member may act", "critical");
  const may = leader.may_act === null ? "lease unknown" : leader.may_act ? "holds the lease" : "no lease";
  return figure("leader", "Leader", leader.name, `${may} · term ${term}`, leader.may_act ? "plain" : "warning");
}

function reserve({coordinated, quorum, may_fail: mayFail, size}) {
  if (!coordinated) return figure("may-fail", "May fail", "–", "no quorum needed");
  if (!quorum) return figure("may-fail", "May fail", "–", "no quorum", "critical");
  if (mayFail > 0) return figure("may-fail", "May fail", mayFail, "without losing quorum");
  return figure("may-fail", "May fail", 0, "none to spare", size > 2 ? "warning" : "plain");
}

export function figures(now) {
  if (now.standby) {
    return [programs(now.standby), now.live ? reserve(now) : figure("may-fail", "May fail", "?", "unknown")];
  }
  if (!now.live) {
    return [["leader", "Leader"], ["alive", "Members"], ["may-fail", "May fail"]]
      .map(([id, term]) => figure(id, term, "?", "unknown"));
  }
  const observers = now.members.filter((member) => member.role === "observer" && member.condition !== "silent").length;
  const note = ((now.coordinated || now.short) && now.alive <= now.size ? `of ${now.size}` : "in total") +
               (observers > 0 ? `, and ${observers} observing` : "");
  return [leadership(now), figure("alive", "Members", now.alive, note, now.short ? "warning" : "plain"), reserve(now)];
}

/** Returns a member's colour class, icon name and status text. */
function standing(member, leader, coordinated, isStandby) {
  if (isStandby && ["well", "unreachable"].includes(member.condition)) return programStanding(member);
  const part = member.properties.some(isTieBreakerMark) ? "tie-breaker"
    : member.role !== "member" ? member.role : !coordinated ? "member" : member.voter ? "voter" : "non-voter";
  switch (member.condition) {
    case "unknown": return ["unknown", "unknown", member.gone_ms ? `not seen since ${moment(member.gone_ms)}` : "unknown"];
    case "waiting": return ["warning", "none", "waiting for others"];
    case "gone": return ["critical", "critical", `gone since ${moment(member.gone_ms)}`];
    case "silent": return ["critical", "critical", `${part}, not responding since ${moment(member.gone_ms)}`];
    case "unreachable": return ["warning", "warning", `${member.leader ? "leader" : part}, unreachable`];
  }
  if (member.leader) return ["leads", "leader", leader.may_act ? "leader, has lease" : "leader"];
  return ["good", "good", part];
}

const isProgramStatus = (property) => property.name === "quorate.program";

export function members(all, leader, coordinated, isStandby) {
  const crowd = all.length > 16;
  // In a large group, list the leader first, then members with a problem, then the voters.
  const rank = (member) => (member.leader ? 0 : member.condition !== "well" ? 1 : member.voter ? 2 : 3);
  const runsProgram = (member) => member.properties.some(isProgramStatus);
  const order = (a, b) => runsProgram(b) - runsProgram(a) || (crowd && rank(a) - rank(b)) ||
                          a.name.localeCompare(b.name, "en", {numeric: true});
  // Long names get a smaller font, and tiles that fit words of up to 20 characters.
  const letters = Math.min(20, Math.max(0, ...all.map(({name}) => Math.max(...name.split(/[- ]/).map((word) => word.length)))));
  return el(crowd ? "ul.crowd" : letters > 8 ? "ul.long" : "ul", {style: `--tile: ${Math.max(12.5, 5 + 0.75 * letters)}rem`}, [...all].sort(order).map((member) => {
    const [tone, shape, words] = standing(member, leader, coordinated, isStandby);
    const properties = member.properties.filter((property) => !isProgramStatus(property) && !isTieBreakerMark(property) &&
                                                !["quorate.fence", "quorate.silent"].includes(property.name))
      .map(({name, value}) => `${name}: ${value}`).join(" · ");
    const title = [member.name, words, member.endpoint, properties, member.clock && `clock ${member.clock}`]
      .filter(Boolean).join("\n");
    return el(isStandby && !runsProgram(member) ? `li.${tone}.minor` : `li.${tone}`, {"data-key": member.id, title},
              el("span.sign", icon(shape)),
              el("bdi.name", member.name),
              el(crowd && rank(member) === 3 && !member.program ? "span.unseen" : "span.words", words),
              member.program && !crowd && el("span.restarts", restarts(member)),
              !crowd && el("span.where", address(member.endpoint), properties && el("span.properties", properties),
                           member.clock && el("span.clock", `clock ${member.clock.replace(" ms", "\u00a0ms")}`)));
  }));
}

export function story(told) {
  const last = told && told.sentences[told.sentences.length - 1];
  return last && el("p", el("strong", last.step), " ", last.text);
}
