// Renders the group's budgets: their total, and each holder's share and wish.
import {bar, el, nothing, table} from "./elements.js";

/** Formats an amount. JavaScript has rounded one above 2^53, so only its first digits are shown. */
const amount = (number) => (Number.isSafeInteger(number) ? number.toLocaleString("en-GB") : number.toExponential(2));

/** Returns the badge of a holder that is not in order, or false. */
const flaw = ({hung, gone, silent, problem}) =>
  (problem && "refused") || (hung && "hung") || (silent && "silent") || (gone && "gone");

function holder(each, total) {
  const {name, want, share} = each;
  return el(flaw(each) ? "tr.warning" : "tr",
            el("th", {scope: "row"}, el("bdi", name), flaw(each) && [" ", el("span.badge", flaw(each))],
               bar(total > 0 ? share / total : 0)),
            el("td.number", amount(share)),
            el("td.number", want > total && !Number.isSafeInteger(want) ? "all" : amount(want)));
}

function budget({path, total, requested_total: requested, floor, floors, holders}) {
  const shared = holders.reduce((sum, each) => sum + each.share, 0);
  const order = (a, b) => !flaw(a) - !flaw(b) || a.name.localeCompare(b.name, "en", {numeric: true});
  return el("div.entry", {"data-key": path},
            el("h3", el("bdi", path), requested < total && el("span.badge.warning", `falling to ${amount(requested)}`)),
            el("p.aside", `${amount(shared)} of ${amount(total)} shared`,
               floor > 0 && ` · ${floors}\u00a0×\u00a0${amount(floor)} reserved`),
            table(`Holders of ${path}`, ["Holder", "Share", "Wants"],
                  [...holders].sort(order).map((each) => holder(each, total))));
}

export const budgets = (all, hasQuorum) => [
  !hasQuorum && nothing("These are the last known shares. Without a quorum, each holder falls to its floor."),
  all.map(budget),
];
