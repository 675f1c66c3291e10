#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the packages of the libraries for JavaScript and Python build and install.
# Method: they are installed outside the checkout. Then they move to build/packages, where the other tests of this
# folder use them. Those tests wait for this one, so it leaves all further checks to vectors.sh.
. "$(dirname "$0")/../e2e/lib.sh"
python=$CRETO_ROOT/.deps/python/bin/python packages=$CRETO_ROOT/build/packages

must 'there is a Python with ML-DSA' works "$CRETO_ROOT/tools/python"
cd "$CRETO_ROOT/clients/js" || exit 1
must 'npm has the tools' works npm ci --no-audit --prefer-offline
must 'JavaScript: lint and types' works npm run check
check 'older resolvers find the package' works ls "$(jq -r .main package.json)" "$(jq -r .types package.json)"
must 'the package is built' works npm pack --pack-destination "$home"
cd "$home" || exit 1
must 'and installs' works npm install --prefix . --no-audit --prefer-offline ./creto-*.tgz age-encryption@0.3.1
cp -r "$CRETO_ROOT/clients/python" source
must 'the wheel is built' works "$python" -m pip wheel --no-index --no-deps --no-build-isolation ./source
must 'and installs' works "$python" -m pip install --no-index --no-deps --target site ./creto-*.whl

rm -rf "$packages" && mkdir -p "$packages"
must 'both are kept for the other tests' mv node_modules package.json site "$packages"
