#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: npm installs the library and creto-evm, and pip the Python library, from sources in which nothing is built.
# Method: a new repository in a folder with blanks; installed by its git URL, and from the folder.
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit
sources="$home/my sources"
mkdir "$sources" "$home"/{git,folder}
tools/files 'clients/*' 'bridges/*' 'contracts/*' 'src/*' .gitignore package.json |
    tar -c --files-from - | tar -x -C "$sources"
cd "$sources" && git init --quiet && git add . && git -c user.name=a -c user.email=a@example.org commit --quiet -m 1
git clone --quiet --bare . "$home/creto.git"
export npm_config_prefer_offline=true npm_config_audit=false

has_code() {
    node --input-type=module -e 'import {Client} from "creto"' &&
        [ -s "node_modules/creto/$(jq -r .types node_modules/creto/package.json)" ]
}

cd "$home/git" || exit
check 'the library installs from git' works npm install "git+file://$home/creto.git"
check 'with its code and types' has_code
python=$CRETO_ROOT/.deps/python/bin/python
check 'the Python library installs from git' works "$python" -m pip install --no-deps --no-build-isolation \
    --target site "creto @ git+file://$home/creto.git#subdirectory=clients/python"
check 'with its code and types' \
    works env PYTHONPATH=site "$python" -c 'from creto import Client; open("site/creto/py.typed")'
cd "$home/folder" || exit
check 'and from its folder' works npm install --omit=dev "$sources/clients/js"
check 'with its code and types' has_code
check 'creto-evm installs from its folder' works npm install --global --prefix "$home/usr" "$sources/bridges/evm"
check 'and runs' works "$home/usr/bin/creto-evm" help
