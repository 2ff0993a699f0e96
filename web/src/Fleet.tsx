// SPDX-License-Identifier: Apache-2.0

import { useWindowVirtualizer } from "@tanstack/react-virtual";
import { useRef } from "react";
import { keyOf, link, useAddress } from "./address";
import { Choice, matches, Search, States } from "./filters";
import { Badge, Card, Command, Time, Title } from "./parts";
import { compare, nameOf, plural, urgentFirst } from "./text";
import type { Session, Summary } from "./types";

const facets = [
  { name: "namespace", label: "Namespace", of: (c: Summary) => [c.namespace] },
  { name: "version", label: "Version", of: (c: Summary) => c.versions ?? ["none"] },
  { name: "class", label: "Class", of: (c: Summary) => [c.class ?? "none"] },
  { name: "infrastructure", label: "Infrastructure", of: (c: Summary) => [c.infrastructure || "none"] },
  { name: "label", label: "Label", of: (c: Summary) => c.labels ?? ["none"] },
];
const groupings = [{ name: "state", of: (c: Summary) => [c.state] }, ...facets.filter(({ name }) => name !== "label")];

export function FleetView({ clusters, session }: { clusters: Summary[]; session: Session }) {
  const { query } = useAddress();
  if (clusters.length === 0) return <Start session={session} />;
  const all = clusters.toSorted(urgentFirst);
  const shown = all.filter(
    (c) =>
      matches(query, c.state, [keyOf(c), c.cause, c.class, c.infrastructure, c.versions?.join(" "), c.labels?.join(" ")]) &&
      facets.every(({ name, of }) => !query.get(name) || of(c).includes(query.get(name) ?? "")),
  );
  const grouping = groupings.find(({ name }) => name === query.get("group"));
  const rows = grouping
    ? [...Map.groupBy(shown, (c) => grouping.of(c).join(" → "))].flatMap(([title, group]) => [`${title} · ${plural(group.length, "cluster")}`, ...group])
    : shown;
  const urgent = all.filter((c) => c.tone === "bad" || c.tone === "warn").length;
  return (
    <>
      <Title text="Fleet">
        <span className="muted" role="status">
          {urgent > 0 && `${plural(urgent, "cluster")} ${urgent === 1 ? "needs" : "need"} attention`}
        </span>
        <div className="actions">
          <a className="button primary" href={link("create")}>
            New cluster
          </a>
        </div>
      </Title>
      <States items={all} />
      <search className="filters">
        <Search />
        {facets.map(({ name, label, of }) => (
          <Choice key={name} name={name} label={label} none="All" options={[...new Set(all.flatMap(of))].sort(compare)} />
        ))}
        <Choice name="group" label="Group by" none="Nothing" options={groupings.map(({ name }) => name)} />
      </search>
      {rows.length > 0 ? (
        <List rows={rows} />
      ) : (
        <p>
          No cluster matches. <a href="#/">Remove the filters</a>
        </p>
      )}
    </>
  );
}

function List({ rows }: { rows: (Summary | string)[] }) {
  const list = useRef<HTMLUListElement>(null);
  const scrollMargin = list.current?.offsetTop ?? 0;
  const keys = rows.map((row) => (typeof row === "string" ? row : keyOf(row)));
  const virtual = useWindowVirtualizer({ count: rows.length, estimateSize: () => 46, overscan: 8, scrollMargin, getItemKey: (at) => keys[at] ?? at });
  return (
    <div className="fleet">
      <div className="line heading" aria-hidden="true">
        {["Cluster", "State", "Version", "Machines", "Class", "Infrastructure", "Created"].map((title) => (
          <span key={title}>{title}</span>
        ))}
      </div>
      <ul ref={list} aria-label="Clusters" style={{ height: virtual.getTotalSize() }}>
        {virtual.getVirtualItems().map(({ key, index, start }) => {
          const row = rows[index] ?? "";
          return (
            <li
              key={key}
              ref={virtual.measureElement}
              data-index={index}
              aria-posinset={index + 1}
              aria-setsize={rows.length}
              style={{ top: start - scrollMargin }}
            >
              {typeof row === "string" ? <h2>{row}</h2> : <Line cluster={row} />}
            </li>
          );
        })}
      </ul>
    </div>
  );
}

function Line({ cluster: c }: { cluster: Summary }) {
  return (
    <a className="line" href={link(`cluster/${keyOf(c)}`)}>
      <span>
        <span className="muted">{c.namespace}/</span>
        <b>{c.name}</b>
      </span>
      <span>
        <Badge tone={c.tone}>{c.state}</Badge>
      </span>
      <span>{c.versions?.join(" → ") ?? "–"}</span>
      <span>
        {c.ready}/{c.desired} ready
      </span>
      <span className="wide">{nameOf(c.class ?? "–")}</span>
      <span className="wide">{c.infrastructure || "–"}</span>
      <span className="wide muted">
        <Time at={c.created} />
      </span>
      {c.cause && <span className={`cause ${c.tone}`}>{c.cause}</span>}
    </a>
  );
}

function Start({ session }: { session: Session }) {
  const flags = `--worker-machine-count 2${session.namespaces ? ` -n ${session.namespace}` : ""}`;
  return (
    <>
      <Title text="Fleet" />
      <Card title="No clusters yet">
        <p>Create a cluster of containers. It appears here at once.</p>
        <Command text={`slipway create cluster demo ${flags}`} />
        <p>Without a container engine, try one in memory:</p>
        <Command text={`slipway create cluster tryout --provider memory ${flags}`} />
        <p>
          You can also <a href={link("create")}>create a cluster from a class</a>, or <a href={link("manifest")}>plan a manifest</a>.
        </p>
      </Card>
    </>
  );
}
