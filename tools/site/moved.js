// SPDX-License-Identifier: Apache-2.0
// moved.py puts the table MOVED before this script.

/** Where a page or section is now. A section without an entry of its own has moved with its page. */
function presentPlace(page, anchor) {
  const target = MOVED[page + anchor];
  if (target) return target;
  if (!MOVED[page]) return page + anchor;
  return MOVED[page].includes("#") ? MOVED[page] : MOVED[page] + anchor;
}

{
  const { src, dataset } = document.currentScript;
  const place = presentPlace(dataset.page, location.hash);
  if (place !== dataset.page + location.hash) location.replace(new URL(`../${place}`, src));
}
