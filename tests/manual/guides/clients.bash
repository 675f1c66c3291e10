# SPDX-License-Identifier: Apache-2.0
use_libraries
found && register shop && reserve bank1/ owner.json && program js >pay.mjs && program python >pay.py
