# SPDX-License-Identifier: Apache-2.0
before() { [[ $1 != curl* ]] || eventually curl --fail "http://127.0.0.1:$((api_port + 9))/readyz"; }
found && register app
