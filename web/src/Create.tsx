// SPDX-License-Identifier: Apache-2.0

import { useState } from "react";
import { keyOf, setQuery, useAddress } from "./address";
import { Count, countsIn, Input, textIn, Variables, Version, valuesIn } from "./inputs";
import { PlanForm } from "./PlanForm";
import { Loading, Title } from "./parts";
import { compare, nameOf } from "./text";
import type { Class, Session } from "./types";

// Built-in classes have no namespace, and follow the user's own.
const ownFirst = (a: Class, b: Class) => Number(!a.namespace) - Number(!b.namespace) || compare(keyOf(a), keyOf(b));

export function CreateView({ classes, session }: { classes: Class[]; session: Session }) {
  const asked = useAddress().query.get("class") ?? "";
  const offered = classes.toSorted(ownFirst);
  // A class can appear while the user fills in the form.
  const [first] = useState(offered.map(keyOf)[0]);
  const find = (key?: string) => offered.find((one) => keyOf(one) === key);
  const chosen = find(asked) ?? find(`/${nameOf(asked)}`) ?? find(first) ?? offered[0];
  return (
    <>
      <Title text="New cluster" />
      {chosen ? (
        <>
          <div className="fields">
            <label>
              Class
              <select value={keyOf(chosen)} onChange={(event) => setQuery("class", event.target.value)}>
                {offered.map((one) => (
                  <option key={keyOf(one)} value={keyOf(one)}>
                    {one.namespace ? keyOf(one) : `${one.name} (built in)`}
                  </option>
                ))}
              </select>
            </label>
          </div>
          <Form key={keyOf(chosen)} of={chosen} session={session} />
        </>
      ) : (
        <Loading />
      )}
    </>
  );
}

function Form({ of, session }: { of: Class; session: Session }) {
  const read = (form: FormData) => ({
    create: {
      class: keyOf(of),
      name: textIn(form, "cluster"),
      namespace: textIn(form, "namespace"),
      version: textIn(form, "version"),
      controlPlanes: Number(form.get("controlPlanes")),
      workers: countsIn(form, "workers:"),
      pools: countsIn(form, "pool:"),
      values: valuesIn(form),
    },
  });
  return (
    <PlanForm session={session} read={read}>
      <div className="fields">
        <Input label="Name" name="cluster" required maxLength={63} />
        <Input label="Namespace" name="namespace" required defaultValue={session.namespace} />
        <Version session={session} required defaultValue={session.versions?.[0]} />
      </div>
      <fieldset>
        <legend>Numbers of machines</legend>
        <div className="fields">
          <Count label="Control plane" name="controlPlanes" required defaultValue={1} min={1} />
          {of.workers?.map((name, at) => (
            <Count key={name} label={`Workers of class ${name}`} name={`workers:${name}`} placeholder="none" defaultValue={at === 0 ? 1 : undefined} />
          ))}
          {of.pools?.map((name) => (
            <Count key={name} label={`Pool of class ${name}`} name={`pool:${name}`} placeholder="none" />
          ))}
        </div>
      </fieldset>
      <Variables fields={of.fields} />
    </PlanForm>
  );
}
