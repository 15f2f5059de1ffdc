// Renders what is specific to a standby group: the active and ready programs, and the history of switch-overs.
import {el, figure, moment, nothing, table} from "./elements.js";

/** Returns the figures for the active program and the ready standbys. */
export function programs({active, ready, redundancy}) {
  if (redundancy === "unknown") {
    return [figure("active", "Active", "?", "unknown"), figure("ready", "Ready", "?", "unknown")];
  }
  const [note, tone] = redundancy === "good" ? ["single program", "plain"] : ["no standby", "warning"];
  return [
    active ? figure("active", "Active", active, "drives the output")
           : figure("active", "Active", "none", "output not driven", "critical"),
    ready.length > 0 ? figure("ready", "Ready", ready.join(", "), active ? "can take over" : "waiting for the lease")
                     : figure("ready", "Ready", "none", note, tone),
  ];
}

const looks = {active: ["leads", "active"], ready: ["good", "good"], starting: ["warning", "none"],
               maintenance: ["warning", "none"], failed: ["critical", "critical"]};

export const isTieBreakerMark = (property) => property.name === "quorate.tie_breaker";

/** Returns the colour class, icon name and status text of a member that the group hears. Leadership is not shown,
 *  because a member without a program leads whenever no controller is eligible. */
export function programStanding(member) {
  const [tone, shape, words] = member.program
    ? [...looks[member.program], member.program + (member.program_reason ? `: ${member.program_reason}` : "")]
    : ["unknown", "none", member.properties.some(isTieBreakerMark) ? "tie-breaker"
      : member.voter ? "votes only, runs no program" : "runs no program"];
  return member.condition === "unreachable" ? ["warning", "warning", `${words}, unreachable`] : [tone, shape, words];
}

const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

export function restarts({restarts: count, last_exit: lastExit, fence}) {
  return [counted(count, "restart"), lastExit && `last exit: ${lastExit}`,
          fence && `fence: ${counted(fence.attempts, "attempt")}, ${counted(fence.failures, "failure")}`]
    .filter(Boolean).join(" · ");
}

const causeTones = {start: "unknown", planned: "unknown", preempted: "unknown", unknown: "unknown", exit: "warning"};

/** `problem` is the reason why the registry, which stores the history, cannot be read; or null. */
export function switchovers(all, problem) {
  if (all.length === 0) return nothing(problem || "None so far.");
  const rows = all.map((entry) => el(
    "tr", {"data-key": `${entry.epoch} ${entry.term}`},
    el("td.when", moment(entry.time_ms)),
    el("th", {scope: "row"}, entry.from && [el("bdi", entry.from), " → "], el("bdi.name", entry.to)),
    el("td.cause", el(`span.badge.${causeTones[entry.cause] || "critical"}`, entry.cause), " ",
       el("span.aside", [entry.detail, entry.key && `key ${entry.key}`, entry.count > 1 && `${entry.count} times`]
         .filter(Boolean).join(" · ")))));
  return [problem && nothing(`This list may be out of date. ${problem}`),
          table("Switch-overs", ["Time", "Active member", "Cause"], rows)];
}
