// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// For the demo and the tests. Its deployer gets the supply. Each transfer burns `fee` of its amount.
contract DemoToken is ERC20("Demo", "DEMO") {
    uint256 private immutable fee;

    constructor(uint256 supply, uint256 fee_) {
        fee = fee_;
        _mint(msg.sender, supply);
    }

    function _update(address from, address to, uint256 amount) internal override {
        super._update(from, to, amount);
        if (fee > 0 && from != address(0)) super._update(to, address(0), fee);
    }
}
