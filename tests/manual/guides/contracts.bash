# SPDX-License-Identifier: Apache-2.0
export CRETO_KEY=owner.key
found && register seller
