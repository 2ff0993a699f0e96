// SPDX-License-Identifier: Apache-2.0

import { Count, countsIn, Input, textIn, Variables, Version, valuesIn } from "./inputs";
import { PlanForm } from "./PlanForm";
import { Subtitle } from "./parts";
import type { Cluster, Session } from "./types";

export function EditView({ cluster, session }: { cluster: Cluster; session: Session }) {
  const { namespace, name } = cluster.summary;
  const read = (form: FormData) => ({
    edit: { namespace, name, version: textIn(form, "version"), inPlace: textIn(form, "inPlace"), replicas: countsIn(form, "group:"), values: valuesIn(form) },
  });
  return (
    <>
      <Subtitle text={`Change ${name}`} cluster={cluster.summary} />
      <PlanForm session={session} read={read}>
        <p className="muted">Empty fields keep their values.</p>
        <div className="fields">
          <Version session={session} placeholder={cluster.version} />
          <Input label="Update in place" name="inPlace" choices={["only", "if-possible", "never"]} placeholder="the strategy" help="also for later changes" />
          {cluster.groups?.map((group) => (
            <Count key={group.id} name={`group:${group.id}`} label={group.title} placeholder={String(group.replicas ?? "not set")} help="number of machines" />
          ))}
        </div>
        <Variables fields={cluster.fields} />
      </PlanForm>
    </>
  );
}
