# SPDX-License-Identifier: Apache-2.0
found && register shop && reserve bank1/ owner.json
