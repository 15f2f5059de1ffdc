// Renders the group's replicated state machines: their stored size, and each replica's lag and problem.
import {el} from "./elements.js";

function size(bytes) {
  const [unit, name] = [[2 ** 20, "MiB"], [2 ** 10, "KiB"]].find(([least]) => bytes >= least) || [1, "B"];
  return `${(bytes / unit).toFixed(unit === 1 ? 0 : 1)}\u00a0${name}`;
}

function replica({name, version, current, lag_bytes: lag, problem}) {
  const details = [version > 0 && `version ${version}`, lag > 0 && `${size(lag)} behind`, problem];
  return el("p", el("bdi", name), " ",
            el(`span.badge.${current && !problem ? "good" : "warning"}`, current ? "current" : "not current"), " ",
            el("span.aside", details.filter(Boolean).join(" · ")));
}

export function machines(all) {
  return all.map((machine) => el(
    "div.entry", {"data-key": machine.name},
    el("p", el("bdi.name", machine.name), " ",
       el("span.aside", `snapshot ${size(machine.snapshot_bytes)} · commands ${size(machine.command_bytes)}`)),
    machine.replicas.map(replica)));
}
