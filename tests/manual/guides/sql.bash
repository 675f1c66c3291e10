# SPDX-License-Identifier: Apache-2.0
use_libraries
found && creto put invoice/1 '{"customer":"Ada","total":1050}' --key owner.key &&
    creto put invoice/2 '{"customer":"Ada","total":200}' --key owner.key
