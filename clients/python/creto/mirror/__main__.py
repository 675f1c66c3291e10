# SPDX-License-Identifier: Apache-2.0
"""python -m creto.mirror"""
import sys

from ._command import main

sys.exit(main())
