import { someOf } from "../text/words.js";
import { a, p } from "../ui/elements.js";
import { card, facts } from "../ui/layout.js";

/** @import { Cluster } from "../api/views.js" */

/**
 * What may fail now without harm?
 * @param {Cluster} cluster
 */
export function toleranceCard({ mayFail: { nodes, neededNodes, zones, neededZones } }) {
  const anyZone = zones.length > 0 && !neededZones.length;
  const [answer, reason] = !nodes.length
    ? ["No node", "Each node that is up is needed for a majority. Stop none of them."]
    : neededNodes.length
      ? ["Only some nodes", "One of them at a time. The others are needed for a majority."]
      : [
          anyZone ? "Any one node or zone" : "Any one node",
          "All volumes would still be served, with every acknowledged write.",
        ];
  return card(
    "What may fail now",
    a({ class: "note", href: "#/nodes" }, "See the map"),
    p({ class: "lead" }, answer),
    p({ class: "quiet" }, reason),
    facts({
      "One of the nodes": someOf(nodes),
      "One of the zones": someOf(zones),
      "Needed nodes": someOf(neededNodes),
      "Needed zones": someOf(neededZones),
    }),
  );
}
