// SPDX-License-Identifier: Apache-2.0

import type { ReactNode } from "react";
import { Badge, Card, Limited, Loading, Notes, Subtitle, Time } from "./parts";
import { useAnswer } from "./server";
import { compare, withKeys } from "./text";
import type { Cluster, Saved, Stored, Volume } from "./types";

/** StorageView asks for each list by itself, and only on request, because a store can be slow, and can charge for requests. */
export function StorageView({ cluster: { summary } }: { cluster: Cluster }) {
  const key = { namespace: summary.namespace, name: summary.name };
  const volumes = useAnswer<Volume[]>("volumes", key);
  const backups = useAnswer<Stored>("volume-backups", key);
  const snapshots = useAnswer<Stored>("snapshots", key);
  const reload = () => {
    for (const list of [volumes, backups, snapshots]) list.reload();
  };
  const urgentFirst = (a: Volume, b: Volume) => Number(!a.missing) - Number(!b.missing) || compare(a.claim ?? "", b.claim ?? "");
  const show = (volume: Volume) => showVolume(volume, volume.saved ? backups.answer?.items?.find((one) => one.name === volume.claim) : undefined);
  return (
    <>
      <Subtitle text={`Data of ${summary.name}`} cluster={summary} />
      <div className="filters">
        <button type="button" onClick={reload}>
          Reload
        </button>
      </div>
      <List title="Local volumes" failure={volumes.failure} items={volumes.answer?.toSorted(urgentFirst)} show={show} />
      <div className="columns">
        <StoreList title="Volume backups" {...backups} />
        <StoreList title="etcd snapshots" {...snapshots} />
      </div>
    </>
  );
}

function StoreList({ title, answer, failure }: { title: string; answer?: Stored; failure?: string }) {
  return <List title={title} failure={failure} warnings={answer?.damaged} items={answer && (answer.items ?? [])} show={showSaved} />;
}

type ListProps<T> = { title: string; failure?: string; warnings?: string[]; items?: T[]; show: (item: T) => ReactNode };

function List<T>({ title, failure, warnings, items, show }: ListProps<T>) {
  return (
    <Card title={title}>
      <Notes list={failure ? [failure] : warnings} className="notice warn" />
      {!items && !failure && <Loading />}
      {items?.length === 0 && <p className="muted">None.</p>}
      <Limited list={items ?? []} first={10}>
        {(shown) => (
          <ul className="rows">
            {withKeys(shown).map(([key, item]) => (
              <li key={key}>{show(item)}</li>
            ))}
          </ul>
        )}
      </Limited>
    </Card>
  );
}

const Facts = ({ list }: { list: unknown[] }) => <p className="muted">{list.filter(Boolean).join(" · ")}</p>;

function showVolume(volume: Volume, backup?: Saved) {
  const size = volume.size ?? (backup && `${backup.size} in its last backup`);
  return (
    <>
      <div className="spread">
        <span>
          <b>{volume.claim ?? volume.name}</b> {volume.missing && <Badge tone="bad">Folder missing</Badge>}
        </span>
        <span className="muted">
          {volume.saved ? "saved " : "no backup known"}
          {volume.saved && <Time at={volume.saved} />}
        </span>
      </div>
      <Facts list={[`Machine ${volume.machine}`, size, volume.state, volume.released && "its claim is deleted", volume.copy && "a copy"]} />
    </>
  );
}

function showSaved(saved: Saved) {
  return (
    <>
      <div className="spread">
        <b>{saved.name}</b>
        <span className="muted">
          <Time at={saved.time} />
        </span>
      </div>
      <Facts list={[saved.size, ...(saved.facts ?? [])]} />
    </>
  );
}
