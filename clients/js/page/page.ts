// SPDX-License-Identifier: Apache-2.0
// The live page of a node. It only reads.
import { takeFiles } from "./check.js";
import { follow } from "./live.js";
import { useToken } from "./node.js";
import { search } from "./search.js";
import { byId } from "./view.js";

byId("search").onsubmit = (event) => {
  event.preventDefault();
  history.pushState(null, "", `#${encodeURIComponent(byId<HTMLInputElement>("query").value)}`);
  search();
};
byId("login").onsubmit = (event) => {
  event.preventDefault();
  useToken(byId<HTMLInputElement>("token").value.trim().split(" ").pop());
  search();
};
window.onhashchange = search;

takeFiles();
search();
follow();
