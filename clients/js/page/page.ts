// SPDX-License-Identifier: Apache-2.0
// The live page of a node. It only reads.
import { takeFiles } from "./check.js";
import { explore } from "./explore.js";
import { follow } from "./live.js";
import { useToken } from "./node.js";
import { fragmentOf, goTo } from "./place.js";
import { byId } from "./view.js";

byId("search").onsubmit = (event) => {
  event.preventDefault();
  goTo(fragmentOf(byId<HTMLInputElement>("query").value));
};
byId("login").onsubmit = (event) => {
  event.preventDefault();
  useToken(byId<HTMLInputElement>("token").value.trim().split(" ").pop());
  explore();
};
// A click on the current tab changes no fragment, but asks for a newer list.
byId("tabs").onclick = ({ target }) => {
  if ((target as HTMLAnchorElement).hash === location.hash) explore();
};
window.onhashchange = explore;

takeFiles();
explore();
follow();
