# SPDX-License-Identifier: Apache-2.0
"""Runs programs of this tree with the libraries of the measured build, which may be of another version."""
import shutil
from pathlib import Path

from .experiment import ROOT, Unavailable, run

PYTHON = ROOT / ".deps/python/bin/python"


def find_library(name: str, needed: str) -> Path:
    """The measured programs lie in build/release/bin of their source."""
    folder = Path("bin/../../../clients", name).resolve()
    if not (folder / needed).exists():
        raise Unavailable(f"clients/{name}/{needed} is missing in the source of this build; "
                          "run `make test ARGS='-R interop.packages'`")
    return folder


def run_python(program: Path, arguments: str = "") -> str:
    return run(f"{PYTHON} -B {program} {arguments}", PYTHONPATH=str(find_library("python", "creto")))


def run_javascript(program: Path, arguments: str = "") -> str:
    if not (package := Path("node_modules/creto")).exists():
        package.parent.mkdir(exist_ok=True)
        package.symlink_to(find_library("js", "dist/index.js"))
        Path("package.json").write_text("{}")  # below the checkout, its package.json would supply "creto"
    shutil.copyfile(program, "program.mjs")  # in its own folder it would import this tree's library
    return run(f"node program.mjs {arguments}")


def run_program(language: str, name: str, arguments: str) -> str:
    if language == "Python":
        return run_python(ROOT / f"clients/python/tests/{name}.py", arguments)
    return run_javascript(ROOT / f"clients/js/test/{name}.js", arguments)


def has_writer(language: str) -> bool:
    probe = Path("probe")
    if language == "Python":
        probe.write_text("import creto; print(*dir(creto.AsyncClient))")
        return "writer" in run_python(probe).split()
    probe.write_text('import { Client } from "creto"; console.log("writer" in Client.prototype);')
    return "true" in run_javascript(probe)
