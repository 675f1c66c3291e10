# SPDX-License-Identifier: Apache-2.0
found && creto context remove trade-1
