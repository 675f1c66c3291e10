// SPDX-License-Identifier: Apache-2.0
// Adds a button that copies each command of a console block, and each block of another language.

function copyButton(text, label) {
  const button = Object.assign(document.createElement("button"), { className: "copy", ariaLabel: label });
  button.onclick = async () => {
    try {
      await navigator.clipboard.writeText(text);
      button.dataset.state = "Copied";
    } catch {
      button.dataset.state = "Failed";
    }
    setTimeout(() => delete button.dataset.state, 1500);
  };
  return button;
}

// Browsers offer the clipboard only to HTTPS, localhost and local files.
if (navigator.clipboard) {
  for (const command of document.querySelectorAll("pre .command")) {
    const bare = command.cloneNode(true);
    for (const prompt of bare.querySelectorAll(".gp")) prompt.remove();
    command.prepend(copyButton(bare.textContent.trimEnd(), "Copy this command"));
  }
  for (const code of document.querySelectorAll("pre > code[class]:not(.language-console, .language-text)"))
    code.prepend(copyButton(code.textContent.trimEnd(), "Copy this code"));
}
