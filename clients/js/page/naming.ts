// SPDX-License-Identifier: Apache-2.0
// Where the user gives names to accounts: the form of an account, and the view of all names.
import { attempt, field, formOf } from "./forms.js";
import { fullIdLink, statementLink } from "./links.js";
import { exportNames, importNames, listNames, NAME_CHARACTERS, nameOf, setName } from "./names.js";
import { byName } from "./node.js";
import { goTo } from "./place.js";
import { type Article, button, make, saveFile } from "./view.js";

const FILE_BYTES_MAX = 4 << 20;

export function nameForm(id: string): HTMLElement {
  const input = { name: "name", value: nameOf(id) ?? "", maxLength: NAME_CHARACTERS };
  return formOf([field("Your name for it", input)], "Save name", (values) => {
    setName(id, `${values.get("name")}`);
    goTo(location.hash);
  });
}

function fileButtons(): HTMLElement {
  const status = make("span");
  const input = make("input") as HTMLInputElement;
  const load = async () => {
    const [file] = input.files ?? [];
    input.value = "";
    if (file.size > FILE_BYTES_MAX) throw new Error("This file is too large to have only names.");
    importNames(new Uint8Array(await file.arrayBuffer()));
    goTo(location.hash);
  };
  Object.assign(input, { type: "file", hidden: true, onchange: () => attempt(status, load) });
  return make(
    "p.actions",
    button("Add names from a file", () => input.click()),
    button("Download names", () => saveFile("names.json", [exportNames()])),
    input,
    status,
  );
}

export async function namesView(): Promise<Article> {
  const rows = listNames()
    .sort(byName)
    .map(({ id }) => make("li", make("div.what", fullIdLink(id)), statementLink(id)));
  return [
    make("h2", "Names ", make("small", "stored only in this browser")),
    make("p.quiet", "To name an account, open it. Compare its whole id with the owner's first."),
    fileButtons(),
    make("ol.rows", ...rows),
  ];
}
