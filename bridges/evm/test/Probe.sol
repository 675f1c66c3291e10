// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

/// Emits as many events as a test wants.
contract Probe {
    event Ping(uint256 indexed number, bytes data);

    function ping(uint256 first, uint256 count, bytes calldata data) external {
        for (uint256 i = 0; i < count; i++) emit Ping(first + i, data);
    }

    /// One event, and then a receipt as large as gas can buy.
    function flood(uint256 number, uint256 count) external {
        emit Ping(number, "");
        assembly {
            for {} count { count := sub(count, 1) } { log0(0, 0) }
        }
    }
}
