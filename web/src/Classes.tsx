// SPDX-License-Identifier: Apache-2.0

import { keyOf, link } from "./address";
import { Badge, Bar, Card, Command, Limited, Notes, Title } from "./parts";
import { urgentFirst } from "./text";
import type { Class } from "./types";

export function ClassesView({ classes }: { classes: Class[] }) {
  return (
    <>
      <Title text="Classes" />
      {classes.length === 0 && <NoClasses />}
      {classes.toSorted(urgentFirst).map((one) => (
        <ClassCard key={keyOf(one)} of={one} />
      ))}
    </>
  );
}

function NoClasses() {
  return (
    <Card title="No classes yet">
      <p>
        A ClusterClass describes a kind of cluster once. A built-in one appears here with its first <a href={link("create")}>new cluster</a>. For your own,{" "}
        <a href={link("manifest")}>plan a manifest</a>, or apply an example from Slipway's source:
      </p>
      <Command text="kubectl apply --server-side -f examples/class/memory.yaml" />
      <p>A cluster without a class takes one command:</p>
      <Command text="slipway create cluster demo --worker-machine-count 2" />
    </Card>
  );
}

function ClassCard({ of }: { of: Class }) {
  const stages = [
    { title: "Up to date", tone: "good", list: of.done ?? [] },
    { title: "Changing", tone: "busy", list: of.changing ?? [] },
    { title: "Waiting", tone: "neutral", list: of.waiting ?? [] },
  ];
  return (
    <Card
      title={
        <>
          {keyOf(of)} <Badge tone={of.tone}>{of.state}</Badge>
        </>
      }
    >
      <p className="muted">
        {of.first ? `Clusters with ${of.first} change first, then the others` : "Its clusters change"}{" "}
        {of.waveSize ? `in waves of ${of.waveSize}` : "all at once"}.
      </p>
      <Notes list={of.messages} className={`notice ${of.tone}`} />
      <Bar parts={stages.map(({ tone, list }) => ({ tone, count: list.length }))} />
      <div className="fields">
        {stages.map(({ title, tone, list }) => (
          <div key={title}>
            <h3>
              <Badge tone={tone}>
                {title}: {list.length}
              </Badge>
            </h3>
            <Limited list={list} first={6}>
              {(shown) => (
                <ul className="links" aria-label={title}>
                  {shown.map((key) => (
                    <li key={key}>
                      <a href={link(`cluster/${key}`)}>{key}</a>
                    </li>
                  ))}
                </ul>
              )}
            </Limited>
          </div>
        ))}
      </div>
      <div className="actions">
        <a className="button" href={link("", { class: keyOf(of) })}>
          Show its clusters
        </a>
        <a className="button" href={link("create", { class: keyOf(of) })}>
          New cluster
        </a>
      </div>
    </Card>
  );
}
