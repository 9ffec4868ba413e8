import { h } from "preact";
import { QUOTA_COLUMNS } from "../access/projects.js";
import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { ownProject } from "../api/session.js";
import { LoadCharts } from "../charts/load.js";
import { outageCard } from "../nodes/outage.js";
import { isAtRest, levellingCard } from "../pools/levelling.js";
import { sentence } from "../text/words.js";
import { a, dd, div, dl, dt, p } from "../ui/elements.js";
import { card, heading, note } from "../ui/layout.js";
import { loaded, remedy } from "../ui/problems.js";
import { grid } from "../ui/table.js";
import { IOPS_COLUMN, iopsOf, P99_COLUMN, THROUGHPUT_COLUMN, volumeName } from "../volumes/cells.js";
import { noVolumes } from "../volumes/page.js";
import { spaceCard } from "./space.js";
import { toleranceCard } from "./tolerance.js";
import { verdict } from "./verdict.js";
import { WorkCard } from "./work.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Cluster, FoundVolumes, Project } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */

/** @param {PageProps} props */
export function OverviewPage({ overview, outage }) {
  if (outage) {
    return [heading("Overview", null), outageCard(outage)];
  }
  return [
    heading("Overview", ownProject() && `Project ${ownProject()}`),
    loaded(overview, (view) => [
      verdict(view, overview.old),
      view.volumes.total ? h(LoadCharts, { path: v1`/history` }) : noVolumes(),
      view.cluster &&
        div(
          { class: "thirds" },
          spaceCard(view, view.cluster),
          toleranceCard(view.cluster, overview.old),
          h(WorkCard, { cluster: view.cluster }),
        ),
      view.levelling && !isAtRest(view.levelling) && levellingCard(view.levelling),
      div(
        { class: "split" },
        view.volumes.total > 0 && h(Busiest, {}),
        view.cluster ? adviceCard(view.cluster) : h(OwnQuota, {}),
      ),
    ]),
  ];
}

function Busiest() {
  /** @type {Polled<FoundVolumes>} */
  const found = usePoll(v1`/search/volumes?sort=load&count=5`, 10_000);
  return card(
    "Busiest volumes",
    a({ class: "note", href: "#/volumes?sort=load" }, "All by load"),
    loaded(found, ({ volumes }) => {
      const busy = volumes.filter(({ load }) => iopsOf(load));
      return busy.length
        ? grid(busy, ({ id }) => id, [
            { title: "Name", cell: volumeName },
            IOPS_COLUMN,
            { ...THROUGHPUT_COLUMN, look: "figure medium" },
            P99_COLUMN,
          ])
        : note("No volume is being read or written.");
    }),
  );
}

function OwnQuota() {
  /** @type {Polled<Project[]>} */
  const projects = usePoll(v1`/projects`, 10_000);
  return card(
    "Quota",
    null,
    loaded(
      projects,
      ([own]) =>
        own &&
        dl(
          { class: "quota" },
          QUOTA_COLUMNS.map(({ title, cell }) => div(dt(title), dd(cell(own)))),
        ),
    ),
  );
}

/** @param {Cluster} cluster */
const adviceCard = ({ advice }) =>
  advice.length > 0 &&
  card(
    "Recommendations",
    null,
    advice.map(({ finding, command, effect }) => [
      p(sentence(finding)),
      remedy(command),
      effect && note(sentence(effect)),
    ]),
  );
