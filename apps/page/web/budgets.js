// Renders the group's budgets: their total, and each holder's share and wish.
import {el} from "./elements.js";

function holder({name, want, share, hung, gone}) {
  return el("p", el("bdi", name), " ", el("span.aside", `share ${share} · wants ${want}`), " ",
            hung || gone ? el("span.badge.warning", gone ? "gone" : "hung") : "");
}

export function budgets(all) {
  return all.map(({path, total, requested_total: requested, floor, floors, holders}) => el(
    "div.entry", {"data-key": path},
    el("p", el("bdi.name", path), " ",
       el("span.aside", `total ${total}${requested < total ? `, falling to ${requested}` : ""} · ${floors} floors of ${floor}`)),
    holders.map(holder)));
}
