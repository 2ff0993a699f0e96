// SPDX-License-Identifier: Apache-2.0

import { useEffect, useRef } from "react";
import { Input, textIn } from "./inputs";
import { PlanForm } from "./PlanForm";
import { Title } from "./parts";
import type { Session } from "./types";

/** As in package manifest. */
const maxBytes = 32 << 20;

async function read(form: FormData) {
  const chosen = form.get("file") as File;
  const file = chosen.name ? chosen : new File([String(form.get("text"))], "the text");
  if (file.size > maxBytes) throw new Error(`${file.name} has more than 32 MiB; plan fewer objects at a time`);
  const content = await new Promise<string>((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => fail(new Error(`${file.name} has changed or cannot be read; choose it again`));
    reader.readAsDataURL(file);
  });
  return { manifest: { name: file.name, content, namespace: textIn(form, "namespace"), forceConflicts: form.has("force") } };
}

export function ManifestView({ session }: { session: Session }) {
  const file = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const stop = new AbortController();
    const drop = (event: DragEvent) => {
      const first = event.dataTransfer?.files[0];
      if (!first || !file.current) return;
      event.preventDefault();
      const only = new DataTransfer();
      only.items.add(first);
      file.current.files = only.files;
      file.current.form?.requestSubmit();
    };
    addEventListener("dragover", (event) => event.preventDefault(), { signal: stop.signal });
    addEventListener("drop", drop, { signal: stop.signal });
    return () => stop.abort();
  }, []);
  const forgetFile = () => {
    if (file.current) file.current.value = "";
  };
  return (
    <>
      <Title text="Plan a manifest" />
      <PlanForm session={session} read={read}>
        <label className="drop">
          Drop one file with YAML or JSON, or choose it
          <input ref={file} type="file" name="file" accept=".yaml,.yml,.json" />
        </label>
        <label>
          Or paste its text
          <textarea name="text" rows={8} spellCheck={false} autoComplete="off" onInput={forgetFile} />
        </label>
        <div className="fields">
          <Input label="Namespace" name="namespace" defaultValue={session.namespace} help="for objects without one" />
        </div>
        <label className="check">
          <input type="checkbox" name="force" /> Take over fields of other owners
        </label>
      </PlanForm>
    </>
  );
}
