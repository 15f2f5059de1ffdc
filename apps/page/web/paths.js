// Renders the network paths between the members, with their state, round-trip time and loss.
import {address, el, nothing, span, table} from "./elements.js";

function row({from, name, endpoint, state, faulty, round_trip_us: roundTrip, loss}) {
  const tone = state === "down" ? "critical" : faulty ? "warning" : state === "up" ? "good" : "unknown";
  return el("tr",
            el("th", {scope: "row"}, el("bdi", from), " to ", el("bdi", name),
               el("p.where", address(endpoint))),
            el("td.number", el(`span.badge.${tone}`, state === "tcp_only" ? "TCP only" : state),
               state === "up" && el("p.where", `${span(roundTrip)} · ${(100 * loss).toFixed(0)}% loss`)));
}

export const paths = (all, leftOut) => [
  table("Network paths", ["Path", "State, round trip"], all.map(row)),
  leftOut > 0 && nothing(`and ${leftOut} more`),
];
