// Renders the snapshots and logs that members are sending, with their progress and rate.
import {el, table} from "./elements.js";

const size = (bytes) => bytes < 1e6 ? `${Math.round(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;

function row({from, kind, name, done_bytes: done, total_bytes: total, bytes_per_second: rate}) {
  const isUpload = kind === "upload";
  return el("tr",
            el("th", {scope: "row"}, el("bdi", from), " to ", isUpload ? "all members" : el("bdi", name),
               el("p.where", isUpload ? `snapshot of ${name}` : kind)),
            el("td.number", `${size(done)} of ${kind === "log" ? "about " : ""}${size(total)}`,
               el("p.where", `${size(rate)}/s`)));
}

export const transfers = (all) => [table("Transfers", ["Transfer", "Progress, rate"], all.map(row))];
