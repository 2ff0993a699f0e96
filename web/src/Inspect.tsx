// SPDX-License-Identifier: Apache-2.0

import { useEffect, useRef } from "react";
import { useAddress } from "./address";
import { Choice } from "./filters";
import { Card, Command, Failure, Loading, Subtitle } from "./parts";
import { useAnswer } from "./server";
import type { Cluster, Document, Logs } from "./types";

function Lines({ text, fromEnd }: { text: string; fromEnd?: boolean }) {
  const box = useRef<HTMLPreElement>(null);
  useEffect(() => {
    if (fromEnd) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [fromEnd]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
    <pre ref={box} tabIndex={0} className={fromEnd ? "log" : ""}>
      {text}
    </pre>
  );
}

export function YamlView({ cluster: { summary } }: { cluster: Cluster }) {
  const { namespace, name } = summary;
  const own = `Cluster/${name}`;
  const object = useAddress().query.get("object") || own;
  const { answer, last, failure, reload } = useAnswer<Document>("document", { namespace, name, object });
  return (
    <>
      <Subtitle text={`YAML of ${name}`} cluster={summary} />
      <div className="filters">
        <Choice name="object" label="Object" none={own} options={last?.objects?.filter((one) => one !== own) ?? []} />
        <button type="button" onClick={reload}>
          Reload
        </button>
      </div>
      <Failure text={answer?.yaml === "" ? `The cluster has no ${object}.` : failure} />
      {!answer && !failure && <Loading />}
      {answer?.yaml && (
        <Card title={object}>
          <p className="muted">Values that can be secret are not shown, so do not apply this text. For the whole object:</p>
          <Command text={answer.command} />
          <Lines text={answer.yaml} />
        </Card>
      )}
    </>
  );
}

export function LogsView({ cluster: { summary } }: { cluster: Cluster }) {
  const { query } = useAddress();
  const [name, source] = [query.get("machine") ?? "", query.get("source")];
  const request = { namespace: summary.namespace, name, sources: source ? [source] : ["bootstrap", "kubelet"], tail: Number(query.get("tail") || 100) };
  const { answer, failure, reload } = useAnswer<Logs>("logs", request);
  return (
    <>
      <Subtitle text={`Logs of ${name}`} cluster={summary} />
      <div className="filters">
        <Choice name="source" label="Source" none="bootstrap, kubelet" options={["containerd", "agent", "console"]} />
        <Choice name="tail" label="Lines" none="100" options={["1000", "10000"]} />
        <button type="button" onClick={reload}>
          Reload
        </button>
      </div>
      <Failure text={failure ?? answer?.problem} />
      {!answer && !failure && <Loading />}
      {answer?.logs?.map((log) => (
        <Card key={log.source} title={log.source}>
          {log.cut && <p className="muted">Earlier lines are omitted because of their size.</p>}
          {log.text ? <Lines text={log.text} fromEnd /> : <p className="muted">No lines yet.</p>}
        </Card>
      ))}
    </>
  );
}
