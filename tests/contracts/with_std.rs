// SPDX-License-Identifier: Apache-2.0
// For the feature `std`. contract_kits.sh appends it to the example of contracts/kits/rust-kit.md.

creto::export!(distinct, report);

fn distinct() {
    let bytes: std::collections::HashSet<u8> = creto::input().into_iter().collect();
    assert!(bytes.len() > 1, "only {}", bytes.len());
    creto::output(bytes.len().to_string());
}

/// Reads more than the memory holds, and keeps a line about each record.
fn report() {
    creto::put("document", [b'x'; 4000]);
    let describe = |document: Vec<u8>| format!("{} bytes", document.len());
    let lines: Vec<String> = (0..300).map(|_| describe(creto::get("document").unwrap())).collect();
    creto::output(&lines[299]);
}
