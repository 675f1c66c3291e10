# SPDX-License-Identifier: Apache-2.0
found && register shop && creto context name miller owner.json &&
    creto account receipt shop.json --out 2025.tlog-proof &&
    creto transfer shop.json 10.50 --key owner.key && creto transfer owner.json 2.00 --key shop.key
