// SPDX-License-Identifier: Apache-2.0

import { useState } from "react";
import { link } from "./address";
import { Card, Command, Failure, Loading, Notes, Subtitle } from "./parts";
import { post, useAnswer } from "./server";
import type { Cluster, Deletion, Session } from "./types";

export function DeleteView({ cluster: { summary }, session }: { cluster: Cluster; session: Session }) {
  const { namespace, name } = summary;
  const { answer, failure } = useAnswer<Deletion>("deletion", { namespace, name });
  const [typed, setTyped] = useState("");
  const [refusal, setRefusal] = useState<string>();

  async function remove() {
    setTyped("");
    try {
      await post("delete", { namespace, name, uid: answer?.uid });
      location.hash = link("");
    } catch (error) {
      setRefusal((error as Error).message);
    }
  }

  return (
    <>
      <Subtitle text={`Delete ${namespace}/${name}`} cluster={summary} />
      {!answer && !failure && <Loading />}
      {Object.entries({ "Will be deleted": answer?.effects.deleted, "Will be kept": answer?.effects.kept }).map(
        ([title, list]) =>
          !!list?.length && (
            <Card key={title} title={title}>
              <Notes list={list} className="" />
            </Card>
          ),
      )}
      <Notes list={answer?.effects.warnings ?? []} className="notice warn" />
      <Failure text={failure ?? answer?.refusal ?? refusal} />
      {answer &&
        !answer.refusal &&
        (session.allowWrites ? (
          <form
            className="card bad"
            onSubmit={(event) => {
              event.preventDefault();
              remove();
            }}
          >
            <label>
              This cannot be undone. To confirm, type <b>{name}</b>
              <input value={typed} autoCapitalize="none" autoComplete="off" onChange={(event) => setTyped(event.target.value)} />
            </label>
            <button type="submit" className="primary danger more" disabled={typed.trim() !== name}>
              Delete this cluster
            </button>
          </form>
        ) : (
          <Card title="This page is read-only">
            <p>To delete clusters, start it with:</p>
            <Command text="slipway ui --allow-writes" />
          </Card>
        ))}
    </>
  );
}
