# SPDX-License-Identifier: Apache-2.0
found && creto put invoice/42 open --key owner.key && creto put invoice/42 paid --key owner.key
