# SPDX-License-Identifier: Apache-2.0
# path.bash: tests start jq and Python thousands of times, so they get those that start quickly. Sourced at the root.
PATH=$PWD/.deps/jq/bin:$PATH

# A version manager's wrapper around Python takes ten times as long to start as Python itself.
python=$(python3 -c 'import sys; print(sys.executable)' 2>/dev/null)
[ -z "$python" ] || [ "$python" = "$(command -v python3)" ] || PATH=${python%/*}:$PATH
