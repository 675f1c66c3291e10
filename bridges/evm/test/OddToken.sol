// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

/// A token with the habits of real ones. Anybody can switch them on. Its deployer gets the supply.
contract OddToken {
    enum Style {
        Reverts,
        /// It returns nothing, and changes an allowance only from or to zero.
        Tether,
        ReturnsFalse
    }

    Style private immutable style;
    bool public paused;
    uint256 public fee;
    mapping(address => bool) public blocked;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    event Transfer(address indexed from, address indexed to, uint256 value);

    constructor(uint256 supply, Style style_) {
        balanceOf[msg.sender] = supply;
        style = style_;
    }

    function setPaused(bool value) external {
        paused = value;
    }

    function setFee(uint256 value) external {
        fee = value;
    }

    function setBlocked(address holder, bool value) external {
        blocked[holder] = value;
    }

    function approve(address spender, uint256 amount) external returns (bool) {
        require(style != Style.Tether || amount == 0 || allowance[msg.sender][spender] == 0);
        allowance[msg.sender][spender] = amount;
        return answer(true);
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return answer(move(msg.sender, to, amount));
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        bool isMoved = allowance[from][msg.sender] >= amount && move(from, to, amount);
        if (isMoved) allowance[from][msg.sender] -= amount;
        return answer(isMoved);
    }

    function move(address from, address to, uint256 amount) private returns (bool) {
        if (paused || blocked[from] || blocked[to] || balanceOf[from] < amount) return false;
        uint256 rest = amount > fee ? amount - fee : 0;
        balanceOf[from] -= amount;
        balanceOf[to] += rest;
        emit Transfer(from, to, rest);
        return true;
    }

    function answer(bool isDone) private view returns (bool) {
        require(isDone || style == Style.ReturnsFalse, "the token refuses");
        if (style == Style.Tether) {
            assembly {
                return(0, 0)
            }
        }
        return isDone;
    }
}
