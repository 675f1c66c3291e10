# SPDX-License-Identifier: Apache-2.0
"""The test bed: all that starts a node or an HTTP server for a test in Python. tests/e2e/lib.sh puts it on the path."""
