// SPDX-License-Identifier: Apache-2.0

import { useRef, useState } from "react";
import { keyOf, link, setQuery, useAddress } from "./address";
import { Machines, Versions } from "./Machines";
import { Badge, Card, Failure, Limited, Time, Title } from "./parts";
import { SettingsCard } from "./Settings";
import { post } from "./server";
import { withKeys } from "./text";
import type { Cluster, Event, Member, Row, Session, Summary } from "./types";
import { WhyCard } from "./Why";

async function downloadKubeconfig({ namespace, name }: Summary) {
  const href = URL.createObjectURL(new Blob([await post<string>("kubeconfig", { namespace, name })], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: `${name}.kubeconfig` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 10_000);
}

async function setPaused({ namespace, name }: Summary, paused: boolean) {
  const warnings = await post<string[]>("pause-warnings", { namespace, name, paused });
  if (warnings.length === 0 || confirm(`${warnings.join("\n")}\n\nContinue anyway?`)) await post("pause", { namespace, name, paused });
}

function Actions({ cluster: { summary, paused }, session, report }: { cluster: Cluster; session: Session; report: (failure: string) => void }) {
  const run = (action: Promise<unknown>) =>
    action.then(
      () => report(""),
      (error) => report(error.message),
    );
  const below = (view: string) => link(`cluster/${keyOf(summary)}/${view}`);
  return (
    <div className="actions">
      <button type="button" onClick={() => run(downloadKubeconfig(summary))}>
        Download kubeconfig
      </button>
      <a className="button" href={below("data")}>
        Data
      </a>
      <a className="button" href={below("yaml")}>
        YAML
      </a>
      {session.allowWrites && (
        <button type="button" onClick={() => run(setPaused(summary, !paused))}>
          {paused ? "Resume" : "Pause"}
        </button>
      )}
      <a className="button" href={below("delete")}>
        Delete…
      </a>
      <a className="button primary" href={below("plan")}>
        Plan a change
      </a>
    </div>
  );
}

export function ClusterView({ cluster, session }: { cluster: Cluster; session: Session }) {
  const { summary, why, lives = [] } = cluster;
  const asked = useAddress().query.has("why");
  const [failure, setFailure] = useState("");
  const answer = useRef<HTMLDivElement>(null);
  const explain = (object: string) => {
    setQuery("why", object);
    answer.current?.focus();
    scrollTo(0, 0);
  };
  const facts = {
    Namespace: summary.namespace,
    Version: cluster.version,
    Class: summary.class,
    Infrastructure: summary.infrastructure,
    Endpoint: cluster.endpoint,
    Created: <Time at={summary.created} />,
    "Last snapshot": cluster.lastSnapshot && <Time at={cluster.lastSnapshot} />,
    Labels: summary.labels?.map((label) => (
      <a key={label} className="badge neutral" title="Show the clusters with this label" href={link("", { label })}>
        {label}
      </a>
    )),
  };
  return (
    <>
      <Title text={summary.name}>
        <span role="status">
          <Badge tone={summary.tone}>{summary.state}</Badge>
        </span>
        <Actions cluster={cluster} session={session} report={setFailure} />
      </Title>
      <Failure text={failure} />
      <dl className="facts">
        {Object.entries(facts).map(
          ([name, value]) =>
            value && (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ),
        )}
      </dl>
      <div ref={answer} tabIndex={-1} className="answer">
        {!asked && summary.tone === "busy" && !why.warnings ? (
          <div className="notice busy spread">
            <span>{why.cause ? `Waiting for ${why.cause}` : summary.state}</span>
            <button type="button" onClick={() => explain(why.object)}>
              Details
            </button>
          </div>
        ) : (
          (asked || !why.ready || why.warnings) && <WhyCard why={why} tone={summary.tone} />
        )}
      </div>
      <div className="columns">
        <Card title="Objects">
          <Tree rows={[cluster.tree]} explain={explain} />
        </Card>
        <div className="stack">
          <Versions lives={lives} desired={cluster.version} />
          {cluster.members && <Members members={cluster.members} />}
        </div>
      </div>
      <SettingsCard cluster={cluster} />
      <Machines cluster={keyOf(summary)} lives={lives} />
      <Events events={cluster.events ?? []} />
    </>
  );
}

function Tree({ rows, explain }: { rows: Row[]; explain: (object: string) => void }) {
  return (
    <ul className="tree">
      {withKeys(rows).map(([key, row]) => (
        <li key={row.kind ? row.kind + row.name : key}>
          <div className="spread">
            <span>
              {row.kind ? (
                <button type="button" className="plain" title="Explain its state" onClick={() => explain(`${row.kind}/${row.name}`)}>
                  <span className="muted">{row.kind}</span> {row.name}
                </button>
              ) : (
                <span className="muted">{row.name}</span>
              )}
              {row.marks && <span className="muted"> ({row.marks.join(", ")})</span>}
            </span>
            {row.replicas && <span className="muted">{row.replicas}</span>}
            {row.state && <Badge tone={row.tone}>{row.state}</Badge>}
          </div>
          {row.children && <Tree rows={row.children} explain={explain} />}
        </li>
      ))}
    </ul>
  );
}

function Members({ members }: { members: Member[] }) {
  return (
    <Card title="etcd members and certificates">
      <ul className="rows">
        {members.map((member) => (
          <li key={member.machine}>
            <div className="spread">
              <span>{member.machine}</span>
              {member.etcd && <Badge tone={member.tone}>{member.etcd}</Badge>}
            </div>
            {member.message && <p className="muted">{member.message}</p>}
            {member.certificatesExpire && (
              <p className="muted">
                Certificates valid until {member.certificatesExpire.slice(0, 10)} (<Time at={member.certificatesExpire} />)
              </p>
            )}
          </li>
        ))}
      </ul>
    </Card>
  );
}

function Events({ events }: { events: Event[] }) {
  return (
    <Card title="Events">
      {events.length === 0 && <p className="muted">No recent events.</p>}
      <Limited list={events} first={6}>
        {(shown) => (
          <ul className="rows">
            {shown.map((event) => (
              <li key={event.name}>
                <div className="spread">
                  <span>
                    {event.warning ? <Badge tone="warn">{event.reason}</Badge> : <b>{event.reason}</b>} {event.object}
                  </span>
                  <span className="muted">
                    <Time at={event.at} />
                  </span>
                </div>
                <p className="muted">{event.note}</p>
              </li>
            ))}
          </ul>
        )}
      </Limited>
    </Card>
  );
}
